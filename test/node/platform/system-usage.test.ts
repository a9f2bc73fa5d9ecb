// Tests process utilization readings.
import { expect, test } from 'vitest'
import { systemUsage } from '../../../node/platform/system/system-usage.ts'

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
