// Plays every shipped scenario in its default mode. The CI scripts select one at a time with TEST_SCENARIO.
import { expect, test } from 'vitest'
import { findScenario, names } from '../../scenarios/stage/catalogue.ts'
import { expectKept } from '../support/scenario.ts'

const chosen = process.env['TEST_SCENARIO']

test.each(chosen === undefined ? names : [chosen])('the scenario %s keeps its promise', async (name) => {
  const { modes } = await findScenario(name)
  expect(await expectKept(name)).toMatchObject({ scenario: name, mode: modes?.[0] ?? 'sim' })
})
