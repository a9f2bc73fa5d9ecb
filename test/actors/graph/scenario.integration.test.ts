// Runs the graph-sync scenario on real processes.
import { playScenario } from 'troupe/testing'
import { expect, test } from 'vitest'

test('three devices converge after offline edits and kill -9', async () => {
  expect(await playScenario('graph-sync', { mode: 'local' })).toMatchObject({ isKept: true })
})
