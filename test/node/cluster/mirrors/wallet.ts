// A durable actor that pays others and reports each payment it receives.
import { defineActor } from 'troupe'
import type { Ref } from 'troupe'

export interface Payment {
  readonly id: number
  readonly to: Ref
  readonly amount: number
}

export const wallet = defineActor('wallet', {
  /** @param clerk notified of each received payment */
  state: (balance: number, clerk: Ref) => ({ balance, clerk, given: [] as number[] }),
  events: {
    gave(state, { id, amount }: Omit<Payment, 'to'>) {
      state.balance -= amount
      state.given.push(id)
    },
    took(state, amount: number) {
      state.balance += amount
    },
  },
  on: {
    async give(self, { id, to, amount }: Payment) {
      to.tell('take', { id, amount }, { reliable: true })
      await self.persist('gave', { id, amount })
    },
    async take(self, { id, amount }: Omit<Payment, 'to'>) {
      self.state.clerk.tell('arrived', id, { reliable: true })
      await self.persist('took', amount)
    },
    account: (self) => ({ balance: self.state.balance, given: self.state.given }),
  },
})
