// Payments through an escrow account: entities, transactions and workflows, with a test that knows every balance.
import assert from 'node:assert/strict'
import { defineApp, defineEntity, defineWorkflow, Fault } from 'troupe'
import type { SimulateAppOptions } from 'troupe/testing'

interface Payment {
  readonly from: string
  readonly to: string
  readonly amount: number
}

const users = ['ada', 'bob', 'cyd', 'dan', 'eve', 'fay']
const openingBalance = 100
const paymentsEach = 12

/** A Standard Schema, as a library such as Zod makes them. */
const paymentSchema = {
  '~standard': {
    version: 1,
    vendor: 'escrow',
    validate(given: unknown) {
      const { from = '', to = '', amount = 0 } = Object(given) as Partial<Payment>
      return users.includes(from) && users.includes(to) && Number.isSafeInteger(amount) && amount > 0
        ? { value: { from, to, amount } }
        : { issues: [{ message: 'expected two users and a positive amount' }] }
    },
  },
} as const

const account = defineEntity('escrow-account', {
  state: (key: string) => ({ balance: key === 'escrow' ? 0 : openingBalance }),
  readOnly: ['balance'],
  on: {
    book({ state }, amount: number) {
      if (state.balance + amount < 0)
        throw new Fault('funds-missing', `Cannot take ${-amount} from ${state.balance}`, {
          hint: 'Pay less.',
        })
      state.balance += amount
    },
    balance: ({ state }) => state.balance,
  },
})

const payment = defineWorkflow(
  'escrow-payment',
  async (flow, { from, to, amount }: Payment) => {
    const move = (name: string, source: string, target: string): Promise<void> =>
      flow.transact(
        name,
        [
          [account, source],
          [account, target],
        ],
        async (payer, payee) => {
          // The credit comes first, so that a refused debit has something to undo.
          await payee.ask('book', amount)
          await payer.ask('book', -amount)
        },
      )
    await move('hold', from, 'escrow')
    await flow.sleep('inspection', 300)
    await move('release', 'escrow', to)
  },
  { accepts: { start: paymentSchema } },
)

export const app = defineApp({
  name: 'escrow',
  entities: [account, payment],
  access: { 'escrow-payment': { role: 'user', messages: ['start', 'ended'] } },
})

export const paying: SimulateAppOptions<typeof app, Payment[]> = {
  setup: () => [],

  async workload({ as, random, sleep, state: paid }) {
    async function pay(from: string): Promise<void> {
      for (let number = 1; number <= paymentsEach; number++) {
        await sleep(random.integer(3_000))
        const order = {
          from,
          to: users[random.integer(users.length)] ?? from,
          amount: 1 + random.integer(80),
        }
        const run = as(from).entity('escrow-payment', `${from}-${number}`)
        await run.ask('start', order, { retry: { forMs: 240_000 } })
        try {
          await run.result()
          paid.push(order)
        } catch (error) {
          if (!Fault.is(error) || error.code !== 'funds-missing') throw error
        }
      }
    }
    await Promise.all(users.map(pay))
  },

  async check({ node, state: paid }) {
    assert.ok(paid.length > 0, 'No payment was made')
    assert.equal(await node.entity(account, 'escrow').ask('balance'), 0, 'Money is left in escrow')
    for (const user of users) {
      const sum = (side: 'from' | 'to'): number =>
        paid.filter((order) => order[side] === user).reduce((total, { amount }) => total + amount, 0)
      assert.equal(await node.entity(account, user).ask('balance'), openingBalance + sum('to') - sum('from'))
    }
  },
}
