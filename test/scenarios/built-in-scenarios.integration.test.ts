// Runs the built-in scenarios in the simulator.
import { expect, test } from 'vitest'
import { runtimeScenarios } from '../../scenarios/stage/catalogue.ts'
import { playScenario } from 'troupe/testing'
import { expectKept } from '../support/scenario.ts'

/** Takes 30 CPU seconds, so only `shipped.long.test.ts` plays it. */
const large = 'hundred'

test.each(runtimeScenarios.filter((name) => name !== large))('%s passes in the simulator', async (name) => {
  expect(await expectKept(name)).toMatchObject({ mode: 'sim', seed: 1 })
})

test('a seed gives the same run again, to the millisecond', async () => {
  const [one, again] = [await playScenario('bank', { seed: 5 }), await playScenario('bank', { seed: 5 })]
  expect(again).toEqual(one)
})

test('a simulated stall and slowdown delay a node, and end by themselves', async () => {
  expect(await expectKept('./test/scenarios/stage/disruptions.ts')).toMatchObject({ mode: 'sim' })
})
