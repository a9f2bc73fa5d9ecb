// Workflows whose steps and runs go through queues, and a record of when each attempt ran.
import { defineQueue, defineWorkflow } from '../../../../index.ts'

export const limits = {
  concurrency: 4,
  rate: { count: 6, perMs: 2_000 },
  perKey: { concurrency: 2, rate: { count: 3, perMs: 3_000 } },
}
export const mail = defineQueue('mail', limits)

/** Set by the test, because the nodes of a test cluster share this module. */
export const world = {
  work: async (_attempt: { key: string; node: string }): Promise<void> => {},
}

export const send = defineWorkflow('send', async (flow, key: string) => {
  const options = { queue: mail, key, retry: { attemptsMax: 20, delayMs: 100 } }
  await Promise.all(
    [1, 2].map(() => flow.step('send', ({ node }) => world.work({ key, node: node.name }), options)),
  )
})
