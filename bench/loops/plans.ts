// An entity type whose timer never returns.
import { defineEntity } from 'troupe'

export const plan = defineEntity('plan', {
  state: () => ({ count: 0 }),
  on: {
    add: ({ state }) => ++state.count,
    begin: (self) => self.after(1_000, 'renew', undefined, { durable: true }),
    renew(): void {
      for (;;);
    },
  },
})
