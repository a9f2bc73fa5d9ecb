// A volatile actor that keeps its data in a durable child.
import { account } from './account.ts'
import { defineActor } from 'troupe'

export const teller = defineActor('teller', {
  state: () => ({ till: undefined }),
  on: {
    async deposit(self, amount) {
      self.state.till ??= await self.spawn(account, 'till', 'Till')
      return await self.state.till.ask('deposit', amount)
    },
  },
})
