// The agents scenario on real processes.
import { playScenario } from 'troupe/testing'
import { expect, test } from 'vitest'

test('finishes a pipeline when a node is killed', { timeout: 360_000 }, async () => {
  expect(await playScenario('agents', { mode: 'local' })).toMatchObject({ isKept: true })
})
