// Durable actors that keep a list of numbers, and wallets for transactions.
import { defineActor, defineEntity } from 'troupe'

function defineList(name: string) {
  return defineActor(name, {
    state: () => ({ numbers: [] as number[] }),
    events: {
      added(state, number: number) {
        state.numbers.push(number)
      },
    },
    on: {
      add: (self, number: number) => self.persist('added', number),
      numbers: (self) => self.state.numbers,
    },
  })
}

export const rootList = defineList('root')
export const entityList = defineList('entity')

export const wallet = defineEntity('wallet', {
  state: () => ({ cents: 0 }),
  on: { add: ({ state }, cents: number) => (state.cents += cents) },
})
