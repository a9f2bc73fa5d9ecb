// A volatile actor with a durable account as its child.
import { account } from './account.ts'
import { defineActor } from 'troupe'

export const hall = defineActor('hall', {
  state: () => ({}),
  on: {
    /** Spawns another account and deposits 5. */
    async open(self, name: string) {
      const opened = await self.spawn(account, name, name)
      return await opened.ask('deposit', 5)
    },
  },
})
