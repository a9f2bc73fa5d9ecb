// An app's test whose service goes on working after the workload has ended.
import assert from 'node:assert/strict'
import { defineApp, defineWorkflow } from 'troupe'

const origin = 'http://127.0.0.1:47551'
const charge = defineWorkflow('charge', (flow) => flow.step('pay', async () => (await fetch(origin)).status))

export const app = defineApp({
  name: 'payments',
  entities: [charge],
  access: { charge: { role: 'user', messages: ['start'] } },
})

export const paying = {
  setup({ service, sleep }) {
    const state = { isReported: false }
    service(origin, () => {
      void sleep(6_000).then(() => (state.isReported = true))
      return new Response()
    })
    return state
  },
  async workload({ as, skip }) {
    await assert.rejects(skip(86_400_000), /a skip of more than 120 s/)
    await skip(100)
    await as('ada').entity('charge', 'one').ask('start', undefined, { retry: true })
  },
  check: ({ state }) => state.isReported,
}
