// Strict mode warns of a large state that is written again and again.
import { expect, test } from 'vitest'
import { defineEntity } from '../../../../index.ts'
import { startTestNode } from '../../../../scenarios/testing/test-node.ts'

const page = defineEntity('page', {
  state: () => ({ text: 'x'.repeat(110_000), edits: 0 }),
  on: { edit: ({ state }) => ++state.edits, edits: ({ state }) => state.edits },
})

test('only writes count, and the warning comes once', async () => {
  const lines: string[] = []
  await using node = await startTestNode({ log: { sink: ({ message }) => void lines.push(message) } })
  const entity = node.entity(page, 'home')
  await entity.ask('edit')
  for (let count = 0; count < 25; count++) await entity.ask('edits')
  expect(lines).toEqual([])
  for (let count = 0; count < 25; count++) await entity.ask('edit')
  expect(lines).toEqual([expect.stringContaining('more than 100 kB')])
})
