// Order workflows survive killed nodes, in the simulator and in real processes.
import { test } from 'vitest'
import { expectKept } from '../../../support/scenario.ts'

test.each(['sim', 'local'] as const)('the workflow scenario in %s mode', async (mode) => {
  await expectKept('workflow', { mode })
})
