// Seeds the demo with linked notes, both bundled agents and a second device.
import { join } from 'node:path'
import { openDevice } from './index.ts'
import type { DemoContext } from 'troupe'

const notes = {
  'garden/Compost': 'Turn it weekly. It feeds the [[Tomatoes]] and the [[Basil]]. #garden',
  'garden/Basil': 'Grows well next to [[Tomatoes]]. #garden',
  'garden/Tomatoes':
    '## Watering\n\nTwice a week, at the roots. The harvest becomes [[Tomato soup|soup]]. #garden',
  'garden/Spring plan':
    'The budget is 80.\n\n- [x] Start the [[Compost]]\n- [ ] Sow [[Basil]]\n- [ ] Plan [[Tomatoes#Watering|watering]]',
  'kitchen/Tomato soup': 'A recipe for four: roast the [[Tomatoes]], blend them and add [[Basil]].',
  'Start here':
    'Open the [[Spring plan]], or write a note that mentions an *agenda* and watch the tagger label it.',
}

export async function seed({ call, dataDir, signal }: DemoContext): Promise<void> {
  for (const name of ['tagger', 'tasks']) await call('graph agent install', { name })
  for (const [id, text] of Object.entries(notes)) await call('graph put', { id, text })
  const phone = await openDevice(join(dataDir, 'phone'), { name: 'phone' })
  signal.addEventListener('abort', () => void phone.close())
  const { id } = await phone.sync.pair((await call<{ code: string }>('graph invite')).code)
  phone.graph.update([{ op: 'put', id: 'Shopping', text: '- [ ] Seeds for the [[Spring plan]]' }])
  await phone.chat.send(id, 'I added a shopping list.')
}
