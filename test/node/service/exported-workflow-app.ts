// An app that lists neither the workflow that its module exports, nor the type that its entity uses.
import { isMainThread } from 'node:worker_threads'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'

export const reminder = defineWorkflow('reminder', async (flow) => {
  await flow.sleep('wait', 3_000)
})

const memo = defineEntity('memo', {
  state: () => ({ count: 0 }),
  on: { add: ({ state }) => ++state.count },
})

const clerk = defineEntity('clerk', {
  state: () => ({}),
  on: {
    isOnWorker: () => !isMainThread,
    forward: (self) => self.entity(memo, 'a').ask('add'),
  },
})

export const app = defineApp({ name: 'reminders', entities: [clerk] })
