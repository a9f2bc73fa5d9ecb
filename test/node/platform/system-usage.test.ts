// Tests process utilization readings.
import { expect, test } from 'vitest'
import { reclaimableBytes, systemUsage } from '../../../node/platform/system/system-usage.ts'

test('active time grows with work, and memory use is a fraction', async () => {
  await new Promise((resolve) => setImmediate(resolve))
  const before = systemUsage()
  for (let turns = 0; turns < 3; turns++) {
    Array.from({ length: 200_000 }, (_, index) => String(index)).join('')
    await new Promise((resolve) => setImmediate(resolve))
  }
  const after = systemUsage()
  expect(after.activeMs).toBeGreaterThan(before.activeMs)
  expect(after.idleMs).toBeGreaterThanOrEqual(before.idleMs)
  expect(after.memoryShare).toBeGreaterThan(0)
  expect(after.memoryShare).toBeLessThan(1)
})

test("a container's file cache is reclaimable, but not its shared memory", () => {
  expect(reclaimableBytes('anon 100\nfile 1000\nshmem 400\ninactive_file 500\nactive_file 100\n')).toBe(600)
  expect(
    reclaimableBytes('inactive_file 1\nactive_file 2\ntotal_inactive_file 10\ntotal_active_file 20\n'),
  ).toBe(30)
  expect(reclaimableBytes('')).toBe(0)
})
