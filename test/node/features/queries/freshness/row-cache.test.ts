// The row cache against a table whose reads and checks interleave with writes in a seeded order.
import { expect, test } from 'vitest'
import { BodyCodec } from '../../../../../node/journal/commit-codec.ts'
import { aggregate } from '../../../../../node/features/queries/plan/aggregates.ts'
import { RowCache } from '../../../../../node/features/queries/cache/row-cache.ts'
import { RowMemory } from '../../../../../node/features/queries/cache/row-memory.ts'
import { meetsConditions, placeOf } from '../../../../../node/features/queries/plan/plan-matcher.ts'
import { planQuery } from '../../../../../node/features/queries/plan/query-plan.ts'
import { encodeFields } from '../../../../../node/features/queries/indexes/row-data.ts'
import { seededRandom } from '../../../../../runtime/contracts/random.ts'
import { card } from './cards-app.ts'
import { RowBudget } from '../../../../../node/features/queries/cache/row-budget.ts'
import { CachePool } from '../../../../../node/platform/memory/cache-pool.ts'

const codec = new BodyCodec(() => expect.unreachable())

/** @param count the cards, each of which always has the rank 0, 1 or 2 */
function storeOf(seed, count) {
  const random = seededRandom(seed)
  const below = (end) => Math.floor(random.next() * end)
  const rows = Array.from({ length: count }, (_, key) => ({ id: `card/${key}`, fields: { rank: 0 } }))
  const unreported: any[] = []
  const counts = { checks: 0, reads: 0, writes: 0 }
  function write() {
    const row = rows[below(count)]!
    row.fields = { rank: below(3) }
    unreported.push({ path: row.id, seq: ++counts.writes, fields: below(8) === 0 ? undefined : row.fields })
  }
  function check() {
    const writes = unreported.splice(0)
    if (seed > 0 && below(20) === 0) cache.reset()
    else for (const one of writes) cache.written(one)
    counts.checks++
    return Promise.resolve(true)
  }
  async function meanwhile() {
    for (let steps = below(4); steps > 0; steps--) await (below(2) === 0 ? check() : Promise.resolve(write()))
  }
  const afterRead =
    (before = counts.checks) =>
    () =>
      counts.checks > before
  const cache = new RowCache({
    definition: card,
    codec,
    follower: { check, afterRead },
    rowsMost: 200,
    reportsFields: true,
    async readTable(plan) {
      counts.reads++
      await meanwhile()
      const found = rows
        .filter(({ id, fields }) => plan.paths?.includes(id) !== false && meetsConditions(plan, fields))
        .map((row) => Object.assign(placeOf(plan, row), { data: encodeFields(codec, row.id, row.fields) }))
      await meanwhile()
      return { rows: found.slice(0, plan.limit + 1), total: 0, fields: ['rank'], backlog: null }
    },
  })
  async function query(given) {
    const plan = planQuery('card', { ...given, count: true, sum: 'rank' })
    await check()
    const found = await cache.find(plan)
    return found && { total: found.total, ...aggregate(plan, found.tallies!, undefined) }
  }
  return { rows, counts, below, write, query }
}

test.each([1, 2, 3])('counts each entity once, and sees every earlier write: seed %i', async (seed) => {
  const { rows, counts, below, write, query } = storeOf(seed, 4)
  const everyCard = [{ where: { rank: { in: [0, 1, 2, 2] } } }, { keys: ['0', '1', '2', '3', 'none'] }]
  const [results, expected]: any[][] = [[], []]
  for (let step = 0; step < 1_000; step++) {
    write()
    await Promise.all([query({ where: { rank: below(3) } }), query({ keys: [String(below(4))] })])
    const { writes } = counts
    const result = await query(everyCard[below(2)])
    if (result === undefined) continue
    results.push(result)
    const sum = rows.reduce((before, { fields }) => before + fields.rank, 0)
    expected.push({ total: 4, ...(writes === counts.writes && { sum }) })
  }
  expect(results).toMatchObject(expected)
  expect(results.length).toBeGreaterThan(800)
})

test('leaves a value with many rows to the table after one attempt', async () => {
  const { counts, query } = storeOf(0, 300)
  for (let turn = 0; turn < 3; turn++) expect(await query({ where: { rank: 0 } })).toBeUndefined()
  expect(counts.reads).toBe(1)
})

test('evicts unused rows one by one, and with them the completeness of their groups', () => {
  const [memory, data] = [new RowMemory(0, 11_000), new Uint8Array(1_000)]
  const keys = [1, 2, 3, 4]
  for (const key of keys)
    memory.put({
      path: `card/${key}`,
      key: `${key}`,
      fields: { rank: key % 2 },
      data,
      stamp: key,
      isUsed: key === 1,
    })
  memory.markWhole('rank', [0, 1], { precedesReportedWrites: () => true })
  memory.evict()
  expect(keys.filter((key) => memory.get(`card/${key}`) !== undefined)).toEqual([1, 3, 4])
  expect([0, 1].map((rank) => memory.grouped('rank')!.groups.get(rank)!.whole !== undefined)).toEqual([
    false,
    true,
  ])
  expect(memory.forgottenStamp).toBe(2)
})

test('the rows of all types share one budget, and a new type gets its share', async () => {
  const budget = new RowBudget(new CachePool(undefined, 1_000_000))
  for (let type = 0; type < 20; type++) {
    const memory = new RowMemory(0)
    budget.memories.set(`t${type}`, memory)
    for (let key = 0; key < 300; key++) {
      memory.put({
        path: `t${type}/${key}`,
        key: `${key}`,
        fields: {},
        data: new Uint8Array(1_000),
        stamp: 1,
      })
      budget.enforce()
      await Promise.resolve()
    }
    expect(budget.memories.values().reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThanOrEqual(1_000_000)
    expect(memory.bytes).toBeGreaterThan(900_000 / (type + 1))
  }
})
