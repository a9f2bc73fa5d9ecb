// Actors for the usage tests.
import { defineActor } from 'troupe'

export const tool = defineActor('tool', {
  state: () => ({ seen: new Map() }),
  on: {
    echo: (_self, value) => value,
    hang: () => new Promise(() => {}),
    fail(_self, code) {
      throw Object.assign(new Error('declined'), { code })
    },
    grow(self) {
      for (let i = 0; i < 100_000; i++) self.state.seen.set(self.state.seen.size, { i })
    },
  },
})

export const note = defineActor('note', {
  state: () => ({ value: undefined }),
  events: { set: (_state, value) => ({ value }) },
  on: { set: (self, value) => self.persist('set', value), get: (self) => self.state.value },
})
