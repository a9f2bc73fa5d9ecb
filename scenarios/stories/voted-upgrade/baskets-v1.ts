// The entities of the voted-upgrade scenario, as the releases v1 and v2 store them.
import { defineApp, defineEntity } from 'troupe'

export const basket = defineEntity('basket', {
  state: () => ({ count: 0 }),
  on: { add: ({ state }) => ++state.count, count: ({ state }) => state.count },
})

export const app = defineApp({ name: 'baskets', entities: [basket] })
