// The workflows of `children.json.br`, whose runs release 0.7.0 has stored with `store-children.ts`.
import { defineWorkflow, Fault } from 'troupe'

export const refunded: string[] = []

export const part = defineWorkflow('part', async (flow, input) => {
  await flow.waitFor('go')
  return input?.page
})

export const crawl = defineWorkflow('crawl', (flow, prefix) => {
  const request = { page: 0 }
  return Promise.all(
    [1, 2, 3].map((page) => flow.child(part, `${prefix}-${page}`, Object.assign(request, { page }))),
  )
})

export const trip = defineWorkflow('trip', async (flow) => {
  await flow.step('charge', () => 1, { compensate: () => refunded.push(flow.id) })
  const failure = flow.sleep('enquiry', 10).then(() => Promise.reject(new Fault('hotel-full', 'No room')))
  await Promise.all([flow.child(part, `${flow.id}-flight`), failure])
})

export const sharer = defineWorkflow('sharer', (flow, key) => flow.child(part, key))
