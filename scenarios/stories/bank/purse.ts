// A durable actor that transfers money with reliable messages, so each transfer takes effect exactly once.
import { defineActor } from 'troupe'
import type { Ref } from 'troupe'

export const startBalance = 1_000

export interface Transfer {
  readonly to: Ref
  readonly amount: number
}

export const purse = defineActor('purse', {
  state: () => ({ balance: startBalance }),
  events: {
    paid(state, amount: number) {
      state.balance -= amount
    },
    received(state, amount: number) {
      state.balance += amount
    },
  },
  on: {
    /** The debit and the outgoing message are committed atomically in one record. */
    async give(self, { to, amount }: Transfer) {
      if (amount > self.state.balance) return false
      to.tell('receive', amount, { reliable: true })
      await self.persist('paid', amount)
      return true
    },
    /** The same record stores the delivery receipt. */
    receive: (self, amount: number) => self.persist('received', amount),
    balance: (self) => self.state.balance,
  },
})
