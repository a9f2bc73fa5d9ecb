// Tests process utilization readings.
import { expect, test } from 'vitest'
import { limitedGroups, reclaimableBytes } from '../../../node/platform/system/memory-groups.ts'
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

test("a container's file cache is reclaimable, but not its shared memory", () => {
  expect(reclaimableBytes('anon 100\nfile 1000\nshmem 400\ninactive_file 500\nactive_file 100\n')).toBe(600)
  expect(
    reclaimableBytes('inactive_file 1\nactive_file 2\ntotal_inactive_file 10\ntotal_active_file 20\n'),
  ).toBe(30)
  expect(reclaimableBytes('')).toBe(0)
})

const layouts = [
  { name: 'version 2', line: '0::/a/b', mount: '', limit: 'max', usage: 'current', none: 'max' },
  { name: 'version 2, soft', line: '0::/a/b', mount: '', limit: 'high', usage: 'current', none: 'max' },
  {
    name: 'version 1',
    line: '4:memory:/a/b',
    mount: '/memory',
    limit: 'limit_in_bytes',
    usage: 'usage_in_bytes',
    none: 2 ** 63,
  },
]

test.each(layouts)('$name: a limit counts at every height, with the use of its own group', (layout) => {
  const folders = ['', '/a', '/a/b']
  for (let limited = 0; limited < 8; limited++) {
    const hasLimit = (height) => (limited >> height) % 2 === 1
    const files = { '/proc/self/cgroup': `${layout.line}\n` }
    for (const [height, folder] of folders.entries()) {
      const prefix = `/sys/fs/cgroup${layout.mount}${folder}/memory.`
      files[prefix + layout.limit] = `${hasLimit(height) ? 1_000 + height : layout.none}\n`
      files[prefix + layout.usage] = `${900 - height}\n`
      files[`${prefix}stat`] = 'inactive_file 100\n'
    }
    const found = limitedGroups(5_000, (path) => files[path] ?? '')
    expect(found.map((group) => [group.limitBytes, group.usedBytes()])).toEqual(
      [0, 1, 2].filter(hasLimit).map((height) => [1_000 + height, 800 - height]),
    )
  }
})
