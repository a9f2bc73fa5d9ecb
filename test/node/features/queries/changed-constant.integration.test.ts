// Releases whose `index` has the same code and other results.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineApp, defineEntity, startNode } from 'troupe'
import { describe, expect, test } from 'vitest'
import { entriesOf } from '../../../../node/features/queries/indexes/index-catalog.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { secret } from '../../stores/postgres/servers.ts'

const patience = { timeout: 20_000, interval: 100 }
const keyOf = (number: number) => `k${String(number).padStart(4, '0')}`

/** `index` and `search` call helpers, so all releases have one signature. */
async function release(storage: object, fieldsOf: (count: number) => any, textOf = (_: number) => '') {
  const stock = defineEntity('stock', {
    state: () => ({ count: 0 }),
    index: ({ count }) => fieldsOf(count),
    search: ({ count }) => textOf(count),
    on: { set: ({ state }, count: number) => void (state.count = count) },
  })
  const apps = [defineApp({ name: 'shop', entities: [stock] })]
  const node = await startNode({ ...storage, log: false, threads: 0, apps })
  const find = async (query: object) =>
    (await node.query(stock, { ...query, limit: 1_000, timeoutMs: 30_000 })).rows
      .map(({ key }) => key)
      .toSorted()
  return {
    find,
    low: () => find({ where: { isLow: true } }),
    store: (counts: number[]) =>
      Promise.all(
        counts.map((count, key) => node.entity(stock, keyOf(key)).ask('set', count, { retry: true })),
      ),
    tables: async () =>
      (await entriesOf((await node.queries.database())!, 'stock')).map(({ name }) => name).toSorted(),
    [Symbol.asyncDispose]: () => node.stop(),
  }
}

const below = (limit: number) => (count: number) => ({ isLow: count < limit })
const keysBelow = (counts: number[], limit: number) =>
  counts.flatMap((count, key) => (count < limit ? keyOf(key) : []))
const mixed = Array.from({ length: 150 }, (_, key) => 1 + ((key * 37) % 50))
/** Only the last entity, which is in no sample, lies between the limits 5 and 20. */
const rare = [...Array.from({ length: 400 }, (_, key) => (key % 9 === 0 ? 1 : 50)), 12]

async function storageOf(kind: string) {
  if (kind === 'disk') {
    const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-constant-'))
    return { options: { data: folder.path }, [Symbol.asyncDispose]: async () => folder.remove() }
  }
  const server = await startPostgres({ fsync: 'off' })
  const options = { store: { url: server.url, secret } }
  return { options, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() }
}

for (const kind of ['disk', 'PostgreSQL'])
  describe.skipIf(kind === 'PostgreSQL' && postgresBin() === undefined)(`on ${kind}`, () => {
    test('the first query of each release is exact, and an unchanged release or a rollback builds nothing', async () => {
      await using storage = await storageOf(kind)
      const tables: string[][] = []
      for (const limit of [5, 5, 20, 20, 5]) {
        await using node = await release(storage.options, below(limit))
        if (tables.length === 0) await node.store(mixed)
        expect(await node.low()).toEqual(keysBelow(mixed, limit))
        await sleep(300)
        tables.push(await node.tables())
      }
      expect(tables.map(({ length }) => length)).toEqual([1, 1, 2, 2, 2])
      expect(tables[4]).toEqual(tables[2])
    })

    test('the background finds a difference outside the sample, and later samples include it', async () => {
      await using storage = await storageOf(kind)
      for (const [step, limit] of [5, 20, 5, 20].entries()) {
        await using node = await release(storage.options, below(limit))
        if (step === 0) await node.store(rare)
        if (step === 1) await expect.poll(node.low, patience).toEqual(keysBelow(rare, limit))
        else expect(await node.low()).toEqual(keysBelow(rare, limit))
      }
    })

    test('a change of the entities that are left out, or of the words, is a difference', async () => {
      await using storage = await storageOf(kind)
      for (const [limit, word] of [
        [5, 'few'],
        [20, 'few'],
        [20, 'scarce'],
      ] as const) {
        const fieldsOf = (count: number) => (count < limit ? { count } : undefined)
        await using node = await release(storage.options, fieldsOf, () => word)
        if (limit === 5) await node.store(mixed)
        expect(await node.find({ words: word })).toEqual(keysBelow(mixed, limit))
      }
    })

    test('an index that reads the clock is built only once', async () => {
      await using storage = await storageOf(kind)
      let calls = 0
      const fieldsOf = (count: number) => ({ isLow: count < 5, at: Date.now() + calls++ })
      for (const start of [1, 2]) {
        await using node = await release(storage.options, fieldsOf)
        if (start === 1) await node.store(mixed)
        expect(await node.low()).toEqual(keysBelow(mixed, 5))
        // The comparison in the background comes to an end, and finds no difference.
        const callsInPause = async (before = calls) => (await sleep(1_500), calls - before)
        await expect.poll(() => callsInPause()).toBe(0)
        expect(await node.tables()).toHaveLength(1)
      }
    })
  })

describe.skipIf(postgresBin() === undefined)('a rolling release on PostgreSQL', () => {
  test('each release keeps one table, whichever node starts', async () => {
    await using storage = await storageOf('PostgreSQL')
    await using old = await release(storage.options, below(5))
    await old.store(rare)
    expect(await old.low()).toEqual(keysBelow(rare, 5))
    await using upgraded = await release(storage.options, below(20))
    await expect.poll(upgraded.low, patience).toEqual(keysBelow(rare, 20))
    const tables = await old.tables()
    for (const limit of [5, 20]) {
      await using another = await release(storage.options, below(limit))
      expect(await another.low()).toEqual(keysBelow(rare, limit))
    }
    await sleep(1_500)
    expect([await old.low(), await upgraded.low()]).toEqual([keysBelow(rare, 5), keysBelow(rare, 20)])
    expect([tables.length, await old.tables()]).toEqual([2, tables])
  })

  test('rows that the old release writes into a common table are corrected after it has left', async () => {
    await using storage = await storageOf('PostgreSQL')
    await using old = await release(storage.options, below(5))
    await old.store(mixed.map(() => 50))
    expect(await old.low()).toEqual([])
    await using upgraded = await release(storage.options, below(20))
    expect(await upgraded.low()).toEqual([])
    await sleep(2_500)
    await old.store(mixed)
    await old.low()
    await sleep(300)
    await old[Symbol.asyncDispose]()
    await expect.poll(upgraded.low, patience).toEqual(keysBelow(mixed, 20))
    // No cache has the result of this query.
    await expect
      .poll(() => upgraded.find({ where: { isLow: false } }), patience)
      .toHaveLength(mixed.length - keysBelow(mixed, 20).length)
  })
})
