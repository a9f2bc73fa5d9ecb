// A durable test entity that takes up to 100 kB of heap, and little disk.
import { defineActor } from 'troupe'

const blank = Array.from({ length: 12_500 }, () => 0.5)

export const sheet = defineActor('sheet', {
  state: () => ({ cells: [] as number[] }),
  events: { created: (state, count: number) => void (state.cells = blank.slice(0, count)) },
  on: {
    create: (self, count: number) => self.persist('created', count),
    size: (self) => self.state.cells.length,
  },
})
