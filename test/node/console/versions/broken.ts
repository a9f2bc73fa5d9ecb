// Version 2, whose downgrade mutates its input and then throws.
import { defineActor } from 'troupe'

export const basket = defineActor('basket', {
  version: 2,
  state: () => ({ items: [] as string[] }),
  downgrade(state) {
    state.items.length = 0
    throw new Error('no way')
  },
  on: {
    add: (self) => self.state.items.push('new'),
  },
})
