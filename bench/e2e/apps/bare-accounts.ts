// The entities of `bare-node.ts`.
import { defineActor } from 'troupe'

export { account } from './troupe.ts'

export const volatileAccount = defineActor('volatile', {
  state: (owner: string) => ({ owner, balance: 0 }),
  on: {
    deposit: ({ state }, amount: number) => (state.balance += amount),
    balance: ({ state }) => state.balance,
  },
})
