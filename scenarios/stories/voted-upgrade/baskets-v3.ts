// The release v3 of the voted-upgrade scenario stores its baskets in another shape.
import { defineApp, defineEntity } from 'troupe'

export const basket = defineEntity('basket', {
  version: 2,
  state: () => ({ totals: { items: 0 } }),
  upgrade: (old) => ({ totals: { items: (old as { count: number }).count } }),
  downgrade: ({ totals }) => ({ count: totals.items }),
  on: { add: ({ state }) => ++state.totals.items, count: ({ state }) => state.totals.items },
})

export const app = defineApp({ name: 'baskets', entities: [basket] })
