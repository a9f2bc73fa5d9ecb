// A broken release delays stored work and loses none. A real PostgreSQL server is in `postgres.long.test.ts`.
import { test } from 'vitest'
import { playBadRelease } from './bad-release.ts'
import { seedsFor, simulatedStore, storeKinds } from './stores.ts'

test.each(seedsFor(storeKinds))('on $kind, seed $seed', async ({ kind, seed }) => {
  await using store = simulatedStore(kind, seed)
  await playBadRelease(store, seed)
})

test.each(seedsFor(storeKinds))(
  'with bugs that do not throw, on $kind, seed $seed',
  async ({ kind, seed }) => {
    await using store = simulatedStore(kind, seed)
    await playBadRelease(store, seed, true)
  },
)
