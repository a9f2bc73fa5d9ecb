// The operations whose cost the suite `scale` counts.
import { defineApp, defineEntity, defineQueue, defineWorkflow, workflowResult } from 'troupe'
import { messagesSent } from './message-count.ts'
import type { Node } from 'troupe'

export const keyCount = 1_000

export const meter = defineEntity('meter', {
  state: () => ({ count: 0 }),
  on: { add: ({ state }, amount: number) => (state.count += amount) },
})
export const member = defineEntity('member', {
  state: () => ({ visits: 0 }),
  index: ({ visits }) => ({ visits }),
  on: { visit: ({ state }) => ++state.visits },
})
const wide = defineQueue('wide', { concurrency: 100_000 })
export const job = defineWorkflow('job', async (flow) => {
  for (const name of ['a', 'b', 'c']) await flow.step(name, () => 1)
})
const queuedJob = defineWorkflow('queued-job', (flow) => flow.step('work', () => 1), { queue: wide })

/** Goes through all keys in a scattered order. */
const keyOf = (serial: number): string => `k${(serial * 617) % keyCount}`

/** No serial number is used twice. */
export const operations = {
  ask: (node, serial) => node.entity(meter, keyOf(serial)).ask('add', 1),
  'indexed-ask': (node, serial) => node.entity(member, keyOf(serial)).ask('visit'),
  'query-by-key': (node, serial) => node.query(member, { keys: [keyOf(serial)] }),
  'query-page': (node) => node.query(member, { orderBy: 'visits', limit: 20 }),
  transaction: (node, serial) =>
    node.transact(
      [node.entity(meter, keyOf(serial)), node.entity(meter, keyOf(serial + keyCount / 2))],
      async (from, to) => {
        await from.ask('add', -1)
        await to.ask('add', 1)
      },
    ),
  async workflow(node, serial) {
    const run = node.entity(job, `${serial}`)
    await run.ask('start')
    await workflowResult(run)
  },
  async 'queued-run'(node, serial) {
    const run = node.entity(queuedJob, `${serial}`)
    await run.ask('start')
    await workflowResult(run)
  },
} satisfies Record<string, (node: Node, serial: number) => Promise<unknown>>

export type OperationName = keyof typeof operations

export const app = defineApp({
  name: 'scale',
  entities: [meter, member, wide, job, queuedJob],
  routes(http, { node }) {
    const open = { config: { role: 'public' } } as const
    http.post('/messages', open, () => ({ count: messagesSent(node) }))
    http.post<{ Body: { name: OperationName; serial: number } }>('/operation', open, async ({ body }) => {
      await operations[body.name](node, body.serial)
      return {}
    })
  },
})
