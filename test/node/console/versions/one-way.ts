// Version 2 without a downgrade.
import { defineActor } from 'troupe'

export const basket = defineActor('basket', {
  version: 2,
  upgrade: (state) => ({ items: Array.from({ length: (state as { count: number }).count }, () => 'old') }),
  state: () => ({ items: [] as string[] }),
  on: {
    add: (self) => self.state.items.push('new'),
  },
})
