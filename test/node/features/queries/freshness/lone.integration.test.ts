// One node answers queries from memory. Its answers are compared with a plain model, and with the table read directly.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { defineApp, defineEntity, defineRead, startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { openNode } from '../../../../../node/start-node.ts'
import { MatchFinder } from '../../../../../node/features/queries/indexes/find-matches.ts'
import { RowMemory } from '../../../../../node/features/queries/cache/row-memory.ts'
import { runQuery } from '../../../../../node/features/queries/backends/run-query.ts'
import { allShards } from '../../../../../node/features/changes/shard-owners.ts'
import { SharedReads } from '../../../../../node/features/queries/backends/shared-reads.ts'
import { SqliteDatabase } from '../../../../../node/features/queries/indexes/sqlite/sqlite-database.ts'
import { SystemFile } from '../../../../../node/platform/system/system-file.ts'
import { seededRandom } from '../../../../../runtime/contracts/random.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { CardModel, clientOf } from './card-model.ts'
import { app, card, logged } from './cards-app.ts'

const load = [new URL('cards-app.ts', import.meta.url).pathname]
const types = { card, logged }
const words = ['a', 'b', 'B', 'é', '', '😀']

function folder() {
  const path = mkdtempSync(join(tmpdir(), 'troupe-lone-'))
  onTestFinished(() => {
    vi.restoreAllMocks()
    rmSync(path, { recursive: true })
  })
  return path
}

/** Bypasses every cache. */
async function readTable(node, type: string, query) {
  const queries = await node.queries.following()
  const { clock, durability } = node.runtime.host
  const index = queries.indexes.of(node.definitions.find(type))
  const read = async (_, plan) => [await index.read(plan, allShards, false)]
  return await runQuery({ clock, codec: durability.codec, read }, type, query)
}

const outcomeOf = (result: Promise<unknown>) => result.catch(({ code, message }) => ({ code, message }))

/** Writers run beside readers. Each key has one writer, and each write raises its `tags[0]`. */
async function play(
  node,
  type: string,
  { seed = 1, rounds = Number(process.env['TEST_RUNS'] ?? 12), keyCount = 40 } = {},
) {
  const random = seededRandom(seed + Number(process.env['TEST_SEED'] ?? 0))
  const pick = (list) => list[random.integer(list.length)]
  const some = (list) => list.filter(() => random.next() < 0.4)
  const keys = Array.from({ length: keyCount }, (_, key) => `k ${key}`)
  const shapes = () => [
    { keys: [...some(keys), 'none', pick(keys)] },
    { where: { rank: { in: some(words) } }, groupBy: 'rank' },
    { where: { rank: pick([...words, 1, null]) }, count: true, limit: 0 },
    { where: { rank: { ne: pick(words) } }, orderBy: 'rank', limit: 3, count: true },
    { orderBy: 'rank', descending: true, limit: 4, offset: 2 },
    { groupBy: 'rank', where: { tags: { contains: 'even' } } },
    { where: { tags: { in: some(words) } }, groupBy: 'tags' },
    { keys: some(keys), orderBy: 'rank', limit: 2 },
    { count: true, limit: 0 },
  ]
  const queries = [...shapes(), ...shapes()]
  const [sent, acknowledged] = [new Map<string, number>(), new Map<string, number>()]
  let version = seed * 1_000_000
  async function write(key: string) {
    const tags = [++version, version % 2 === 0 ? 'even' : 'odd']
    const state = { rank: pick([...words, 1, null]), tags, text: 't'.repeat(pick([1, 1, 1, 9_000])) }
    sent.set(key, version)
    await node.entity(types[type], key).ask('set', state, { timeoutMs: 60_000 })
    acknowledged.set(key, tags[0] as number)
  }
  async function remove(key: string) {
    acknowledged.delete(key)
    if (random.integer(12) === 0)
      await node.admin.erase(`${type}/${encodeURIComponent(key)}`).catch(() => undefined)
    else await node.entity(types[type], key).ask('remove')
  }
  async function readDuringWrites() {
    const [before, wanted] = [new Map(acknowledged), some(keys)]
    const { rows } = await node.query(types[type], { keys: wanted })
    const seen = new Map(rows.map(({ key, fields }) => [key, fields.tags[0]]))
    for (const key of wanted.filter((one) => before.has(one) && acknowledged.has(one))) {
      expect(seen.get(key) ?? 0, `${key} is stale`).toBeGreaterThanOrEqual(before.get(key)!)
      expect(seen.get(key)).toBeLessThanOrEqual(sent.get(key)!)
    }
    for (const { fields } of rows) fields.tags.push('changed by a caller')
    await outcomeOf(node.query(types[type], pick(queries)))
  }
  for (let round = 0; round < rounds; round++) {
    const written = [...new Set(Array.from({ length: pick([1, 2, 12]) }, () => pick(keys)))]
    const state = { isWriting: true }
    const readers = [1, 2].map(async () => {
      while (state.isWriting) await readDuringWrites().then(() => setTimeout(1))
    })
    const writes = written.map((key) =>
      random.integer(6) === 0 ? remove(key) : write(key).then(() => write(key)),
    )
    await Promise.all([Promise.all(writes).finally(() => (state.isWriting = false)), ...readers])
    await write(pick(keys))
    const answers = await Promise.all(queries.map((query) => outcomeOf(node.query(types[type], query))))
    for (const [place, query] of queries.entries())
      expect(answers[place], JSON.stringify(query)).toStrictEqual(
        await outcomeOf(readTable(node, type, query)),
      )
  }
}

test.each([
  ['card', 0, undefined],
  ['card', 1, 6_000],
  ['logged', 0, 6_000],
  ['logged', 1, undefined],
])(
  '%s with %i threads and %s bytes of rows agrees with its table, also after a restart',
  async (type, threads, bytes) => {
    const journal = folder()
    for (const seed of [1, 2]) {
      await using node = await openNode(
        { journal, threads, load, apps: [app] },
        {},
        { cachedRowBytesMax: bytes },
      )
      await play(node, type, { seed })
    }
  },
)

test.each(['card', 'logged'])('%s in a memory journal agrees with its table', async (type) => {
  await using node = await startTestNode({ apps: [app] })
  await play(node, type)
  using finds = vi.spyOn(MatchFinder.prototype, 'find')
  await node.query(types[type], { count: true, limit: 0 })
  expect(finds, 'a repeated count').not.toHaveBeenCalled()
})

test.each(['card', 'logged'])('queries and gets of %s agree with a model', async (type) => {
  await using node = await startNode({ journal: folder(), threads: 0, apps: [app] })
  await new CardModel(type, 3).run([clientOf(node)], 25)
})

test('the comparison catches a row that a write has not replaced', async () => {
  await using node = await startNode({ journal: folder(), threads: 0, apps: [app] })
  const put = Object.getOwnPropertyDescriptor(RowMemory.prototype, 'put')!.value
  vi.spyOn(RowMemory.prototype, 'put').mockImplementation(function (this: RowMemory, row) {
    put.call(this, this.get(row.path) ?? row)
  })
  await expect(play(node, 'card')).rejects.toMatchObject({ name: 'AssertionError' })
})

test.each(['write', 'sync'] as const)('no query shows a record whose %s has failed', async (operation) => {
  await using node = await startNode({ journal: folder(), threads: 0, apps: [app], strict: false })
  const set = (rank: string) => node.entity(card, 'a').ask('set', { rank, tags: [], text: '' })
  const ranks = async () => (await node.query(card, { keys: ['a'] })).rows.map(({ fields }) => fields.rank)
  await set('first')
  expect([await ranks(), await ranks()]).toEqual([['first'], ['first']])
  const seen = Promise.withResolvers()
  vi.spyOn(SystemFile.prototype, operation).mockImplementationOnce(async () => {
    seen.resolve(await ranks())
    throw new Fault('disk-failed', 'The disk is full', { hint: '', details: { trouble: 'full' } })
  })
  await expect(set('lost')).rejects.toThrow(/disk|full|append|stor/i)
  expect([await seen.promise, await ranks()]).toEqual([['first'], ['first']])
  await vi.waitFor(() => set('second'), 20_000)
  expect(await ranks()).toEqual(['second'])
})

async function likes(count: number) {
  const node = await startNode({ journal: folder(), threads: 0, apps: [app] })
  const like = (key, rank) => node.entity(card, `${key}`).ask('set', { rank, tags: ['t'], text: '' })
  await Promise.all(Array.from({ length: count }, (_, key) => like(key, `article ${key % 10}`)))
  return { node, like }
}

test('a like and the queries after it plan nothing, and wait for no statement or read of the log', async () => {
  const { node, like } = await likes(30)
  await using _ = node
  const counts = { where: { rank: { in: ['article 1', 'article 2'] } }, groupBy: 'rank' }
  for (let turn = 0; turn < 3; turn++) await node.query(card, counts)
  const { journal } = node.runtime.host.durability!
  const steps = [vi.spyOn(SharedReads.prototype, 'run'), vi.spyOn(journal, 'feed')]
  for (let key = 100; key < 120; key++) {
    await like(key, 'article 1')
    const statements = vi.spyOn(SqliteDatabase.prototype, 'all').mockClear()
    const answers = [node.query(card, counts), node.query(card, { keys: [`${key}`] })]
    expect(statements).not.toHaveBeenCalled()
    expect(await Promise.all(answers)).toMatchObject([
      { groups: [{ count: key - 96 }, { count: 3 }] },
      { rows: [{ key: `${key}` }] },
    ])
  }
  expect(steps.map(({ mock }) => mock.calls.length)).toEqual([0, 0])
})

test('a missing row costs one statement, and a large count outlasts a change of such a row', async () => {
  const { node, like } = await likes(300)
  await using _ = node
  const tags = { groupBy: 'tags' }
  for (let turn = 0; turn < 3; turn++) await node.query(card, tags)
  const statements = vi.spyOn(SqliteDatabase.prototype, 'all')
  const selects = () =>
    statements.mock.calls.splice(0).filter(([sql]) => /^select (t\.id|i\.item|t\.f)/.test(sql)).length
  await like(1, 'article 2')
  expect((await node.query(card, tags)).groups).toEqual([{ value: 't', count: 300 }])
  expect(selects()).toBe(0)
  await like(500, 'article 1')
  const putRows = vi.spyOn(SqliteDatabase.prototype, 'putRows')
  const answer = node.query(card, { keys: ['7', '500'] })
  expect((await answer).rows).toHaveLength(2)
  expect(selects()).toBe(1)
  expect(putRows.mock.calls.length).toBeLessThan(2)
})

test('a repeated get decodes nothing, and no caller sees the changes of another', async () => {
  class Tally {
    count = 0
  }
  const options = {
    events: { added: ({ tally }) => void tally.count++ },
    on: { add: (self) => self.persist('added') },
  }
  const plain = defineEntity('plain', { state: () => ({ tally: { count: 0 } }), ...options })
  const classy = defineEntity('classy', { state: () => ({ tally: new Tally() }), ...options })
  const counts = defineRead({
    name: 'counts',
    role: 'user',
    run: (_, { get }) =>
      Promise.all([plain, classy].map(async (type) => (await get(type, 'a')).tally.count++)),
  })
  const apps = [defineApp({ name: 'tallies', entities: [plain, classy], commands: [counts] })]
  const settings = { journal: folder(), threads: 0, strict: false }
  {
    // Only an entity that already has events may go on with an instance in its state.
    const earlier = defineEntity('classy', { state: () => ({ tally: { count: 0 } }), ...options })
    await using first = await startNode(settings)
    for (const type of [plain, earlier]) await first.entity(type, 'a').ask('add')
  }
  await using node = await startNode({ ...settings, apps })
  for (const total of [2, 3]) {
    for (const type of [plain, classy]) await node.entity(type, 'a').ask('add')
    for (let turn = 0; turn < 4; turn++) expect(await node.apps.call('counts', {})).toEqual([total, total])
  }
  const decode = vi.spyOn(node.runtime.host.durability!.codec, 'decode')
  await node.apps.call('counts', {})
  expect(decode, 'only the records of the state with a class').toHaveBeenCalledTimes(3)
})
