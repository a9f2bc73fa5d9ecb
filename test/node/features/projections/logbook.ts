// An entity for the tests of cluster-wide events and timers.
import { defineActor } from '../../../../index.ts'

export const logbook = defineActor('logbook', {
  state: () => [] as number[],
  events: { added: (state, item: number) => void state.push(item) },
  on: {
    add: (self, item: number) => self.persist('added', item),
    addAll: (self, items: number[]) => self.persistAll(items.map((item) => ['added', item])),
    addLater: (self, delayMs: number) => self.after(delayMs, 'add', 0, { durable: true }),
    items: (self) => [...self.state],
  },
})
