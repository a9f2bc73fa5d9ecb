// The support example under simulated crashes and lost replies.
import { expect, test } from 'vitest'
import { simulateRefunds } from '../../../examples/support-agent/simulation.ts'

test('pays each refund once', async () => {
  await expect(simulateRefunds(Number(process.env.TEST_RUNS ?? 2))).resolves.toBeUndefined()
})
