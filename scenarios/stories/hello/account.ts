// A durable account. On a node with a journal, its balance survives a process kill.
import { defineActor, Fault } from 'troupe'

export const account = defineActor('account', {
  state: (owner: string = 'nobody') => ({ owner, balance: 0 }),
  events: {
    deposited(state, amount: number) {
      state.balance += amount
    },
    withdrawn(state, amount: number) {
      state.balance -= amount
    },
  },
  on: {
    /** Adds to the balance and replies once the event is durable. */
    async deposit(self, amount: number) {
      await self.persist('deposited', checked(amount))
      return self.state.balance
    },
    async withdraw(self, amount: number) {
      const { balance } = self.state
      if (checked(amount) > balance) {
        throw new Fault('account-overdrawn', `Cannot withdraw ${amount}: the balance is ${balance}`, {
          hint: 'Deposit first, or withdraw less.',
        })
      }
      await self.persist('withdrawn', amount)
      return self.state.balance
    },
    balance: (self) => self.state.balance,
    /** Simulates a bug. The balance survives the restart. */
    crash() {
      throw new Error('the account was told to crash')
    },
  },
})

function checked(amount: number): number {
  if (typeof amount === 'number' && amount > 0 && Number.isFinite(amount)) return amount
  throw new Fault('number-expected', `Invalid amount ${JSON.stringify(amount)}: expected a number above 0`, {
    hint: 'Send a number above 0.',
  })
}
