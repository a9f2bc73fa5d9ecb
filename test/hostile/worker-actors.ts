// Actors for the workers of the nodes under test.
import { defineActor } from 'troupe'
import type { Ref } from 'troupe'

export const keeper = defineActor('keeper', {
  state: () => ({ kept: [] as unknown[] }),
  on: {
    put(self, value: unknown) {
      self.state.kept = [...self.state.kept.slice(-99), value]
      return value
    },
    take: (self) => self.state.kept.splice(0),
    /** Tells and asks each value, and returns the replies. */
    send(_self, { to, values }: { to: Ref<{ put(value: unknown): unknown }>; values: unknown[] }) {
      for (const value of values) to.tell('put', value)
      return Promise.all(values.map((value) => to.ask('put', value)))
    },
  },
})
