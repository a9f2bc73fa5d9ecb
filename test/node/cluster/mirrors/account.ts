// A durable account for mirror failover tests.
import { defineActor } from 'troupe'
import type { Ref } from 'troupe'

export const account = defineActor('account', {
  state: (owner: string) => ({ owner, balance: 0 }),
  events: {
    deposited(state, amount: number) {
      state.balance += amount
    },
  },
  on: {
    async deposit(self, amount: number) {
      await self.persist('deposited', amount)
      return self.state.balance
    },
    balance: (self) => self.state.balance,
  },
})

/** Pays others with reliable messages. */
export const purse = defineActor('purse', {
  state: (balance: number) => ({ balance }),
  events: {
    changed(state, by: number) {
      state.balance += by
    },
  },
  on: {
    async pay(self, { to, amount }: { readonly to: Ref; readonly amount: number }) {
      to.tell('take', amount, { reliable: true })
      await self.persist('changed', -amount)
    },
    take: (self, amount: number) => self.persist('changed', amount),
    balance: (self) => self.state.balance,
  },
})

/** Has an account as its child. */
export const branch = defineActor('branch', {
  state: () => ({}),
  events: {},
  started: (self) => void self.spawn(account, 'till', 'the branch'),
  on: {},
})
