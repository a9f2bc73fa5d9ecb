import { expect, test } from 'vitest'
import { CachePool } from '../../../../node/platform/memory/cache-pool.ts'
import { MemoryBudget } from '../../../../node/platform/memory/memory-budget.ts'

function cacheOf(bytes: number) {
  const cache = { bytes, shrink: (bytesMax: number) => void (cache.bytes = Math.min(cache.bytes, bytesMax)) }
  return cache
}

test('the largest cache gives way, and all of them make room for clients', async () => {
  const budget = new MemoryBudget(1_000)
  const pool = new CachePool(budget, 300)
  const [small, large] = [cacheOf(50), cacheOf(900)]
  for (const cache of [small, large]) pool.grew(cache)
  await Promise.resolve()
  expect([small.bytes, large.bytes]).toEqual([50, 250])
  expect(budget.reserve(1_000)).toBe(true)
  expect([small.bytes, large.bytes]).toEqual([0, 0])
  pool.close()
  pool.grew(cacheOf(10))
  expect(budget.usedBytes).toBe(1_000)
})
