// A durable list of numbers, in which a lost write stays visible.
import { defineActor } from 'troupe'

export const list = defineActor('list', {
  state: () => ({ values: [] as number[] }),
  events: {
    appended(state, value: number) {
      state.values.push(value)
    },
  },
  on: {
    append: (self, value: number) => self.persist('appended', value),
    read: (self) => [...self.state.values],
  },
})
