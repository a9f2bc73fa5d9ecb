// Customers with three indexed fields and a yearly timer, and orders of which every other one sleeps for a year.
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import type { App } from 'troupe'

const yearMs = 365 * 86_400_000

const customer = defineEntity('customer', {
  state: () => ({ email: '', name: '', plan: '', balance: 0, city: '' }),
  indexVersion: 1,
  index: ({ email, plan, balance }) => ({ email, plan, balance }),
  readOnly: ['balance'],
  on: {
    subscribe(self): void {
      self.state.plan = 'free'
      self.after(yearMs, 'credit', undefined, { durable: true })
    },
    credit: ({ state }) => ++state.balance,
    balance: ({ state }) => state.balance,
  },
})

const order = defineWorkflow('order', async (flow, number: number) => {
  await flow.step('charge', () => number)
  if (number % 2 === 1) await flow.sleep('warranty', yearMs)
})

export const app: App = defineApp({ name: 'shop', entities: [customer, order] })
