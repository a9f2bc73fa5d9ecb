// The durable actor of the replication workloads.
import { defineActor } from 'troupe'

export const durableActor = defineActor('book', {
  state: () => ({ notes: 0 }),
  events: {
    noted(state, _text: string) {
      state.notes++
    },
  },
  on: {
    async note(self, text: string) {
      await self.persist('noted', text)
      return self.state.notes
    },
    notes: (self) => self.state.notes,
  },
})
