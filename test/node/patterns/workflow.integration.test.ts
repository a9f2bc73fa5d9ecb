// Order workflows survive killed nodes, in the simulator and in real processes.
import { expect, test } from 'vitest'
import { playScenario } from '../../../scenarios/testing/index.ts'

test.each(['sim', 'local'] as const)('the workflow scenario in %s mode', async (mode) => {
  expect(await playScenario('workflow', { mode })).toMatchObject({ isKept: true })
})
