// Accounts that apply every entry they are sent, so that only idempotency keys prevent a double booking.
import { defineActor, defineApp, defineWorkflow, Fault } from 'troupe'
import type { StepContext } from 'troupe'

export interface Transfer {
  readonly from: string
  readonly to: string
  readonly amount: number
}

export const account = defineActor('account', {
  state: () => ({ balance: 0, entries: 0 }),
  events: {
    booked(state, amount: number) {
      state.balance += amount
      state.entries++
    },
  },
  on: {
    book: (self, amount: number) => self.persist('booked', amount),
    statement: (self) => ({ ...self.state }),
  },
})

const retry = { attemptsMax: 100, delayMs: 200, delayMsMax: 2_000 }

async function book({ entity, idempotencyKey }: StepContext, name: string, amount: number): Promise<void> {
  try {
    await entity(account, name).ask('book', amount, { idempotencyKey })
  } catch (error) {
    // The entry was booked, and the reply is not needed.
    if (!Fault.is(error) || error.code !== 'reply-lost') throw error
  }
}

export const transfer = defineWorkflow('transfer', async (flow, { from, to, amount }: Transfer) => {
  await flow.step('debit', (step) => book(step, from, -amount), { retry })
  await flow.step('credit', (step) => book(step, to, amount), { retry })
})

export const bank = defineApp({ name: 'bank', entities: [account, transfer] })
