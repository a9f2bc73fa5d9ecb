// Runs the academy scenario, which kills real processes during an avatar's journey.
import { expect, test } from 'vitest'
import { playScenario } from '../../../scenarios/stage/runner.ts'

test('the journey ends with one avatar, the same inventory and balanced accounts', async () => {
  expect(await playScenario('academy', { mode: 'local' })).toMatchObject({ isKept: true })
}, 600_000)
