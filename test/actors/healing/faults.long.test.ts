// Injected faults are repaired with the right action, and the detector keeps its score.
import { expect, test } from 'vitest'
import { faults } from '../../../bench/healing/faults.ts'
import { detectorScore } from '../../../bench/healing/models.ts'
import { hasNab, loadNab } from '../../../bench/healing/nab.ts'
import { runTrial } from '../../../bench/healing/trial.ts'
import { quickHealing } from '../../../scenarios/stories/self-heal/incidents.ts'

const config = {
  healing: { ...quickHealing, stuckMs: 2_000, backlog: 30 },
  governance: { voters: [{ name: 'approver', policy: "function vote() { return 'yes' }" }] },
}

test.concurrent.each([
  ['hung-handler', 'restart'],
  ['crash-loop', 'restart'],
  ['restarts-exhausted', 'respawn'],
  ['message-flood', 'suspend'],
  ['pool-overload', 'resize'],
])('repairs %s with %s', async (name, action) => {
  const { hasFailed, repairedMs, incidents } = await runTrial(faults[name], {
    hasHealing: true,
    durationMs: 120_000,
    endsEarly: true,
    config,
  })
  expect(incidents).toContainEqual(expect.objectContaining({ status: 'resolved', action }))
  expect(hasFailed, 'a probe has seen the fault').toBe(true)
  expect(repairedMs).toBeDefined()
})

test.skipIf(!hasNab)('reaches a NAB standard score of 60', () => {
  expect(detectorScore(loadNab())).toBeGreaterThan(60)
})
