// Runs some of the scenarios that default to the simulator on real processes.
import { expect, test } from 'vitest'
import { expectKept } from '../support/scenario.ts'

const names = ['heal', 'threads', 'journey', 'everything-moves', 'workflow']

test.each(names)('%s passes on real processes', async (name) => {
  expect(await expectKept(name, { mode: 'local' })).toMatchObject({
    mode: 'local',
    seed: null,
  })
})
