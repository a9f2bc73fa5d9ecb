// A client overlaps asks with and without `retry`, behind a read or behind a refusal.
import { globSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { defineEntity, Fault } from 'troupe'
import { outcomeOf, serve } from './support.ts'
import type { Run } from './support.ts'

const retry = { retry: true }
const secret = 'a text that only a reply has'
const note = defineEntity('note', {
  state: () => ({ titles: [] }),
  on: {
    share() {},
    reveal: () => secret,
    rename: ({ state }, title) => void state.titles.push(title),
    titles: ({ state }) => state.titles,
  },
})
const refusals = {
  denied: () => false,
  explained: () => Promise.reject(new Fault('plan-too-small', 'Sharing needs the team plan')),
  buggy: () => Promise.reject(new TypeError('a bug')),
}
const allows = ({ key, message }) => message !== 'share' || refusals[key]()

export async function retries({ observe }: Run) {
  const access = { note: { role: 'user', messages: ['share', 'reveal', 'rename', 'titles'], allows } }
  await using service = await serve({ entities: [note], access })
  for (const key of Object.keys(refusals)) {
    const ref = service.ada.entity('note', key)
    await ref.ask('titles')
    await Promise.all([
      outcomeOf(ref.ask('share', undefined, retry)),
      ref.ask('rename', 'first', retry),
      ref.ask('rename', 'second'),
    ])
    observe(`the order behind a refusal, ${key}`, await ref.ask('titles'))
  }
  const ref = service.ada.entity('note', 'denied')
  await Promise.all([ref.ask('reveal', undefined, retry), ref.ask('rename', 'third', retry)])
  const files = globSync('**/*.log', { cwd: service.data }).map((path) => join(service.data, path))
  observe(
    'the reply of a read is stored',
    files.some((file) => statSync(file).isFile() && readFileSync(file).includes(secret)),
  )
}
