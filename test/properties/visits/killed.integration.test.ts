// A real node that is killed or stopped during visits loses no acknowledged write, and mistakes no stored key for a new one.
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, test } from 'vitest'
import { secret } from '../../node/stores/postgres/servers.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { packageNodeArgs } from '../../support/programs.ts'

const writer = [...packageNodeArgs, join(import.meta.dirname, 'writer.ts')]

const timeout = 240_000

test('in a folder', { timeout }, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-visits-'))
  await killAndCompare(JSON.stringify({ data: folder.path }))
})

test.skipIf(postgresBin() === undefined)('on PostgreSQL', { timeout }, async () => {
  await using server = await startPostgres()
  await killAndCompare(JSON.stringify({ store: { url: server.url, secret } }))
})

async function killAndCompare(storage: string) {
  const acknowledged = new Map<number, number>()
  let residentMax = 0
  for (const signal of ['SIGKILL', 'SIGTERM', 'SIGKILL'] as const) {
    const first = Math.max(-100, ...acknowledged.keys()) + 100
    const child = spawn(process.execPath, [...writer, storage, String(first)], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const exited = new Promise((resolve) => child.once('exit', resolve))
    let lines = 0
    for await (const line of createInterface({ input: child.stdout })) {
      const [key, sum, resident] = line.split(' ').map(Number) as [number, number, number]
      expect(sum, `key ${key}`).toBeGreaterThan(acknowledged.get(key) ?? 0)
      acknowledged.set(key, sum)
      residentMax = Math.max(residentMax, resident)
      if (++lines === 4_000) child.kill(signal)
    }
    await exited
    expect(lines).toBeGreaterThanOrEqual(4_000)
  }
  // Without visits, 2,048 would stay.
  expect(residentMax).toBeLessThan(1_500)
  const keys = Array.from({ length: Math.max(...acknowledged.keys()) + 100 }, (_, key) => key)
  const read = spawnSync(process.execPath, [...writer, storage], {
    input: JSON.stringify(keys),
    encoding: 'utf8',
  })
  const { sums, total } = JSON.parse(read.stdout)
  expect([...acknowledged].filter(([key, sum]) => sums[key] < sum)).toEqual([])
  expect(total).toBe(keys.filter((key) => key % 2 === 0 && sums[key] > 0).length)
}
