// Cards with a saved state and cards with events. It runs on release 0.9.0 too.
import { defineApp, defineEntity, defineRead } from 'troupe'
import { z } from 'zod'

const common = {
  state: () => ({ rank: 0, tags: [] as string[], text: '' }),
  index: ({ rank, tags }) => (rank < 0 ? undefined : { rank, tags: tags.slice() }),
  orders: [['tags', 'rank']],
  indexVersion: 1,
  view: ({ rank }) => rank,
}
const remove = (self) => self.forget()

export const card = defineEntity('card', {
  ...common,
  on: { set: (self, next) => void (self.state = next), remove },
})
export const logged = defineEntity('logged', {
  ...common,
  snapshots: { every: 4 },
  events: { set: (state, next) => void Object.assign(state, next) },
  on: { set: (self, next) => void self.persist('set', next), remove },
})
export const meter = defineEntity('meter', {
  state: () => ({ count: 0 }),
  on: { add: ({ state }) => ++state.count },
})

const ranks = defineRead({
  name: 'card ranks',
  role: 'user',
  input: z.object({ type: z.string(), keys: z.array(z.string()) }),
  run: ({ type, keys }, { get }) =>
    Promise.all(keys.map(async (key) => (await get({ card, logged }[type], key))?.rank ?? null)),
})

export const app = defineApp({
  name: 'cards',
  entities: [card, logged, meter],
  commands: [ranks],
  access: { card: { role: 'user', watch: true }, logged: { role: 'user', watch: true } },
})
