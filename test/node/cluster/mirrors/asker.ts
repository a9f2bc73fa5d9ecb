// An actor that reads accounts and reports the messages of the faults that it gets.
import { defineActor } from 'troupe'
import type { Ref } from 'troupe'

export const asker = defineActor('asker', {
  on: {
    async faults(_self, accounts: readonly Ref[]) {
      const results = await Promise.allSettled(accounts.map((account) => account.ask('balance')))
      return results.flatMap((result) => (result.status === 'rejected' ? [String(result.reason)] : []))
    },
  },
})
