// An actor with an internal message, and one that forwards to it.
import { defineActor } from 'troupe'

export const safe = defineActor('safe', {
  state: (): unknown[] => [],
  internal: ['put'],
  on: {
    put: (self, item: unknown) => self.state.push(item),
    list: (self) => [...self.state],
  },
})

export const relay = defineActor('relay', {
  on: {
    pass: (self, item: unknown) => self.forward(self.lookup(safe, 'safe'), 'put', item),
    deposit: (self) => self.lookup(safe, 'safe').ask('put', 'checked'),
  },
})
