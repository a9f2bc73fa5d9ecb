// The slow healing scenarios on real processes.
import { expect, test } from 'vitest'
import { expectKept } from '../../support/scenario.ts'

test.each(['autoscale', 'voted-upgrade'])('%s passes', async (name) => {
  expect(await expectKept(name)).toMatchObject({ mode: 'local' })
})

test.each(['sim', 'local'])('everything-moves passes in the mode %s', async (mode) => {
  expect(await expectKept('everything-moves', { mode })).toMatchObject({ mode })
})
