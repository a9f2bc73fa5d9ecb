// Version 2 that fails every request, directly or in a child.
import { defineActor, Fault } from 'troupe'

const hand = defineActor('hand', {
  on: {
    put() {
      throw new Error('it is dropped')
    },
  },
})

export const basket = defineActor('basket', {
  version: 2,
  upgrade: (state) => state as { count: number },
  downgrade: (state) => state,
  state: () => ({ count: 0 }),
  on: {
    add() {
      throw new Fault('basket-full', 'Cannot add: it is full', { hint: 'Take another.' })
    },
    put: (self) => self.spawn(hand, { restart: 'temporary' }).tell('put'),
  },
})
