// An app with planted problems: a bug and a failing step.
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { z } from 'zod'

export const wallet = defineEntity('wallet', {
  state: () => ({ balance: 0 }),
  events: { added: (state, amount: number) => void (state.balance += amount) },
  accepts: { add: z.object({ amount: z.number() }) },
  on: {
    add: (self, { amount }: { amount: number }) => self.persist('added', amount),
    plan: (self) => self.after(3_600_000, 'add', { amount: 1 }, { durable: true }),
    convert: ({ state }) => (state as any).rates.EUR,
  },
})

export const loyalty = defineEntity('loyalty', {
  state: () => ({ points: 0, street: '' }),
  on: {
    add: ({ state }, points: number) => (state.points += points),
    move: ({ state }, street: string) => void (state.street = street),
  },
})

export const order = defineWorkflow('order', async (flow) => {
  await flow.transact(
    'pay',
    [
      [wallet, 'bob'],
      [wallet, 'shop'],
    ],
    (from) => from.ask('add', { amount: -5 }),
  )
  await flow.step('ship', () => Promise.reject(new Error('No carrier')), { retry: { attemptsMax: 1 } })
})

export const app = defineApp({ name: 'bank', entities: [wallet, loyalty, order] })
