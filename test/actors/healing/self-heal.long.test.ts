// The loop on a cluster of real processes.
import { expect, test } from 'vitest'
import { expectKept } from '../../support/scenario.ts'

test('self-heal passes', async () => {
  expect(await expectKept('self-heal')).toMatchObject({ mode: 'local' })
})
