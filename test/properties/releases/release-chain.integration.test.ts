// Where `check` passes, a release agrees with a plain model. PostgreSQL is in `postgres.long.test.ts`.
import { test } from 'vitest'
import { playReleases } from './release-chain.ts'
import { seedsFor, simulatedStore } from './stores.ts'

test.each(seedsFor(['one node', 'mirrors']))('on $kind, seed $seed', async ({ kind, seed }) => {
  await using store = simulatedStore(kind, seed)
  await playReleases(store, seed)
})
