// An app with quick and slow handlers, which records how its nodes stop.
import { defineActor, defineApp, defineEntity } from 'troupe'
import { anything } from '../../../support/schemas.ts'

export const shop = { wait: (_ms) => Promise.resolve(), note: (_what) => {} }

export const till = defineEntity('till', {
  state: () => ({ count: 0 }),
  on: { add: ({ state }) => ++state.count },
})
export const oven = defineEntity('oven', {
  state: () => ({}),
  accepts: { bake: anything },
  on: { bake: (_, ms) => shop.wait(ms) },
})
export const clerk = defineActor('clerk', {
  on: { work: (_, ms) => shop.wait(ms).then(() => shop.note('work ends')) },
  stopping: () => shop.note('actor stops'),
})

export const app = defineApp({
  name: 'shop',
  actors: [clerk],
  entities: [till, oven],
  auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
  access: { till: { role: 'user', messages: ['add'] }, oven: { role: 'user', messages: ['bake'] } },
  stop: () => shop.note('app stops'),
})
