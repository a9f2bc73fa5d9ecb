// Troupe's own work for an erasure takes no real time, so a seed with one is repeatable.
import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { simulateApp } from 'troupe/testing'

const note = defineEntity('note', {
  state: () => ({ text: '' }),
  on: { write: ({ state }) => void (state.text = 'x') },
})
const keys = ['a', 'b', 'c']
const wipe = defineWorkflow('wipe', (flow) =>
  flow.step(
    'erase',
    async ({ node }) => void (await Promise.all(keys.map((key) => node.admin.erase(`note/${key}`)))),
    {
      retry: { attemptsMax: 50 },
    },
  ),
)
const access = { wipe: { role: 'user', messages: ['start', 'ended'] } } as const

test('a step that erases entities leaves a seed repeatable', async () => {
  const simulation = simulateApp(defineApp({ name: 'notes', entities: [note, wipe], access }), {
    seeds: 1,
    troubleMs: 3_000,
    async setup({ node }) {
      for (const key of keys) await node.entity(note, key).ask('write')
    },
    async workload({ as, sleep }) {
      await sleep(1_000)
      await as('ada').entity('wipe', 'a').ask('start', undefined, { retry: true })
      await as('ada').entity('wipe', 'a').result()
    },
  })
  await expect(simulation.then(() => 'passed')).resolves.toBe('passed')
})
