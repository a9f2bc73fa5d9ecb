// Sums of more matches than a cache lists are added up by the database, and agree with exact arithmetic.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { defineApp, defineEntity, startNode } from 'troupe'
import { SqliteThread } from '../../../../node/features/queries/indexes/sqlite/sqlite-thread.ts'
import { dice } from '../../../properties/patches/changes.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { secret } from '../../stores/postgres/servers.ts'

const line = defineEntity('line', {
  state: () => ({ fields: {} as any }),
  index: ({ fields }) => fields,
  indexVersion: 1,
  on: { set: ({ state }, fields: object) => void (state.fields = fields) },
})
const apps = [defineApp({ name: 'lines', entities: [line] })]

const r = dice(Number(process.env['TEST_SEED'] ?? 1))
/** Quarters add up exactly in any order. The large values pass the safe range only without their signs. */
const rows = Array.from({ length: 600 }, (_, at) => ({
  group: [`g${r(3)}`, r(2), null][r(3)],
  labels: ['x', 'y', 'z'].filter(() => r(2) === 0),
  whole: [r(2_000) - 1_000, r(2 ** 20) * 2 ** 20, 0, null][r(4)],
  mixed: [(r(400) - 200) / 4, null][r(2)],
  large: (at % 2 === 0 ? 1 : -1) * (2 ** 52 - r(9)),
  absent: null,
  odd: at === 300 ? 'text' : 1,
}))
const sumOf = (some: any[], field: string) =>
  Number(some.reduce((sum, row) => sum + BigInt(4 * (row[field] ?? 0)), 0n)) / 4

test.for(['SQLite', 'PostgreSQL'])('on %s', async (store, { skip }) => {
  skip(store === 'PostgreSQL' && postgresBin() === undefined)
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-sums-'))
  await using server = store === 'PostgreSQL' ? await startPostgres() : undefined
  const place = server === undefined ? { data: folder.path } : { store: { url: server.url, secret } }
  await using node = await startNode({ apps, threads: 0, ...place })
  await Promise.all(rows.map((row, at) => node.entity(line, `k${at}`).ask('set', row, { timeoutMs: 60_000 })))
  const query = (one: object): Promise<any> => node.query(line, { ...one, timeoutMs: 60_000 })
  await query({ count: true, limit: 0 })
  using run = vi.spyOn(SqliteThread.prototype, 'run')

  for (const sum of ['whole', 'mixed', 'large', 'absent'])
    expect((await query({ sum })).sum).toBe(sumOf(rows, sum))
  for (const sum of ['whole', 'mixed', 'absent'])
    for (const groupBy of ['group', 'labels']) {
      const valuesOf = (row: any): unknown[] => [row[groupBy]].flat()
      const expected = [...new Set(rows.flatMap(valuesOf))].map((value) => {
        const own = rows.filter((row) => valuesOf(row).includes(value))
        return { value, count: own.length, sum: sumOf(own, sum) }
      })
      expect(new Set((await query({ groupBy, sum })).groups), `${sum} by ${groupBy}`).toEqual(
        new Set(expected),
      )
    }
  await expect(query({ sum: 'odd' })).rejects.toThrow('"odd" holds a value that is not a number')
  // A failed scan would be repeated by the thread that also serves lookups and writes.
  expect(run.mock.settledResults.filter(({ type }) => type === 'rejected')).toEqual([])
})
