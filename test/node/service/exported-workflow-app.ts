// An app that lists nothing, in a module that exports a workflow.
import { defineApp, defineWorkflow } from 'troupe'

export const reminder = defineWorkflow('reminder', async (flow) => {
  await flow.sleep('wait', 3_000)
})

export const app = defineApp({ name: 'reminders' })
