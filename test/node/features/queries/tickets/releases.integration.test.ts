// Releases that change an index, on a lone node and in an embedded cluster.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { startNode } from 'troupe'
import { EntityIndex } from '../../../../../node/features/queries/indexes/entity-index.ts'
import { pause } from '../../../../../runtime/time/pause.ts'
import { MatchFinder } from '../../../../../node/features/queries/indexes/find-matches.ts'
import { cleanUpTables } from '../../../../../node/features/queries/indexes/versions/table-cleanup.ts'
import { checkRelease } from '../../../../../node/apps/release-check/check-release.ts'
import { TestCluster } from '../../../../../scenarios/testing/test-cluster.ts'
import { holdBuilds } from './hold-build.ts'
import { clientOf, TicketModel } from './ticket-model.ts'
import { appOf, fieldsOf, keptFieldsOf, releases, throwing } from './tickets-app.ts'

const byScore = { where: { score: { gte: 0 } }, count: true, limit: 0 }
const incomplete = { code: 'index-incomplete' }

/** Each release stops the one before. */
async function filled(first: any = releases.first, count = 30) {
  const journal = mkdtempSync(join(tmpdir(), 'troupe-releases-'))
  let node
  onTestFinished(async () => {
    await node.stop()
    rmSync(journal, { recursive: true })
  })
  async function release(options) {
    await node?.stop()
    node = await startNode({ journal, threads: 0, apps: [appOf(options)] })
    return { ...clientOf(node, options.index), node }
  }
  const [model, client] = [new TicketModel(1), await release(first)]
  await model.create(client, count)
  await model.check(client)
  return { model, release, client, journal }
}

const withoutInitial = (options) => ({ index: (state) => (state.n === 0 ? undefined : options.index(state)) })

test.each([
  ['has', releases.first, releases.added],
  ['lacks', withoutInitial(releases.first), withoutInitial(releases.added)],
])(
  'old queries stay exact through a build and a rollback, if the index %s the initial state',
  async (_, first, added) => {
    const { model, release } = await filled(first)
    const resume = holdBuilds()
    for (const options of [added, first]) {
      const client = await release(options)
      await model.check(client)
      await model.race([client], 5)
      await model.check(client)
    }
    const client = await release(added)
    await expect(client.query({ ...byScore, timeoutMs: 50 })).rejects.toMatchObject(incomplete)
    expect(await client.query({ ...byScore, keys: ['t1', 't9', 'none'] })).toMatchObject({
      total: 2,
      isComplete: true,
    })
    expect((await client.node.apps.call('query', { type: 'ticket' })).building).toMatch(
      /\d+ entities are waiting/,
    )
    resume()
    expect((await client.query(byScore)).total).toBe(model.sent.length)
    await model.race([client], 5)
    holdBuilds()
    await model.check(await release(first))
  },
)

test('during a build, a repeated count reads the table only after a write', async () => {
  const { model, release } = await filled()
  holdBuilds()
  const client = await release(releases.added)
  const count = async () => (await client.query({ where: { id: { gte: 0 } }, count: true, limit: 0 })).total
  for (let round = 0; round < 2; round++) {
    await model.create(client, 1)
    for (let turn = 0; turn < 2; turn++) expect(await count()).toBe(model.sent.length)
    using finds = vi.spyOn(MatchFinder.prototype, 'find')
    expect(await count()).toBe(model.sent.length)
    expect(finds).not.toHaveBeenCalled()
  }
})

test('an added field that throws for one entity fails only the queries that compare it', async () => {
  const { model, release } = await filled()
  for (let start = 0; start < 2; start++) {
    const client = { ...(await release(throwing)), index: keptFieldsOf }
    await expect(client.query({ ...byScore, allowIncomplete: false })).rejects.toThrow(
      '"ticket/t20" cannot be indexed: no score',
    )
    await model.race([client], 3)
    await model.check(client)
    expect(await client.query({ keys: ['t20'] })).toMatchObject({
      rows: [{ fields: fieldsOf({ id: 20, n: 1 }) }],
      isComplete: true,
    })
  }
  const fixed = await release(releases.added)
  expect(await fixed.query(byScore)).toMatchObject({ total: model.sent.length, isComplete: true })
  await model.check(fixed)
})

test('a rollback does not use the values of a field that was removed meanwhile', async () => {
  const { model, release } = await filled(releases.added)
  const resume = holdBuilds()
  await model.race([await release(releases.first)], 5)
  const client = await release(releases.added)
  await model.check(client)
  await expect(client.query({ ...byScore, timeoutMs: 50 })).rejects.toMatchObject(incomplete)
  resume()
  expect((await client.query(byScore)).total).toBe(model.sent.length)
})

test('with a new indexVersion, only a query by key answers during the build', async () => {
  const { release } = await filled()
  holdBuilds()
  const client = await release({ ...releases.added, indexVersion: 2 })
  await expect(client.query({ timeoutMs: 50 })).rejects.toMatchObject(incomplete)
  expect(await client.query({ keys: ['t3'] })).toMatchObject({
    rows: [{ fields: { score: 4 } }],
    isComplete: true,
  })
})

test.each([0, 1])(
  'check compares the common fields of a release that adds one, and changes %i',
  async (changed) => {
    const { release } = await filled()
    holdBuilds()
    const { node } = await release({
      index: (state) => ({ ...releases.added.index(state), n: state.n + changed }),
    })
    const { durability, clock } = node.runtime.host
    const findings = await checkRelease(
      node.definitions,
      [{ ...durability, indexes: await node.queries.database() }],
      { clock },
    )
    expect(JSON.stringify(findings).includes('raise indexVersion')).toBe(changed === 1)
  },
)

test('erasure reaches the previous table, which is dropped after a day', async () => {
  const { release, journal } = await filled(
    { index: (state) => ({ ...fieldsOf(state), note: `secret-${state.id}-` }) },
    300,
  )
  const { node, query } = await release(releases.added)
  await query(byScore)
  await node.admin.erase('ticket/t5')
  const bytes = Buffer.concat(
    ['', '-wal'].map((suffix) => readFileSync(join(journal, `queries.sqlite${suffix}`))),
  )
  expect([bytes.includes('secret-5-'), bytes.includes('secret-6-')]).toEqual([false, true])
  const database = await node.queries.database()
  const [{ own }] = await database.all(`select table_name as own from query_fields where name = 'score'`)
  for (const [hours, tables] of [
    [23, 2],
    [25, 1],
  ]) {
    while (!(await cleanUpTables(database, { type: 'ticket', own, nowMs: Date.now() + hours * 3_600_000 })));
    expect(
      await database.all('select name from query_tables union select table_name from query_items'),
    ).toHaveLength(tables)
  }
})

test('equal queries share a read, and a new entity needs none', async () => {
  const { model, client } = await filled(releases.first, 300)
  const reads = vi.spyOn(MatchFinder.prototype, 'find')
  onTestFinished(() => reads.mockRestore())
  for (const total of [300, 301]) {
    const results = await Promise.all(
      Array.from({ length: 40 }, () => client.query({ count: true, limit: 1 })),
    )
    expect(new Set(results.map((result) => result.total))).toEqual(new Set([total]))
    await model.create(client, 1)
  }
  expect(reads).toHaveBeenCalledOnce()
})

test('a lookup overtakes a slow statement', async () => {
  const { client } = await filled()
  const sql =
    'with recursive c(n) as (select 1 union all select n + 1 from c where n < 3e6) select count(*) from c'
  const slow = (await client.node.queries.database()).all(sql, [], { isSlow: true })
  expect(await Promise.race([slow, client.query({ where: { id: 3 }, count: true, limit: 0 })])).toMatchObject(
    { total: 1 },
  )
})

test('during a rollout, a query on a new field does not omit the matches of the old nodes', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  await cluster.startAll(['a', 'b'], { apps: [appOf(releases.first)] })
  await cluster.start('c', { apps: [appOf(releases.added)] })
  await cluster.advance(10_000)
  const client = clientOf(cluster.node('c').node)
  await cluster.through(new TicketModel(1).create(client, 30))
  expect(await cluster.through(client.query({ count: true }))).toMatchObject({ total: 30 })
  await expect(cluster.through(client.query(byScore))).rejects.toThrow('lacks the field "score"')
  for (const name of ['a', 'b']) {
    cluster.kill(name)
    await cluster.advance(10_000)
    await cluster.start(name, { apps: [appOf(releases.added)] })
    await cluster.advance(10_000)
  }
  expect(await cluster.through(client.query(byScore))).toMatchObject({ total: 30, isComplete: true })
})

test('a new node gets stored shards only once it has indexed them', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const options = { apps: [appOf(releases.first)] }
  const [a] = await cluster.startAll(['a', 'b'], options)
  const [model, client] = [new TicketModel(1), clientOf(a.node)]
  await cluster.advance(5_000)
  await cluster.through(model.create(client, 30))
  const advance = Reflect.get(EntityIndex.prototype, 'advance')
  const spy = vi.spyOn(EntityIndex.prototype, 'advance')
  onTestFinished(() => spy.mockRestore())
  await cluster.advance(3_000)
  const current = new Set(spy.mock.contexts)
  spy.mockImplementation(function (this: EntityIndex, ...given) {
    const isHeld = this.definition.name === 'ticket' && !current.has(this)
    return isHeld ? pause(a.node.runtime.host.clock, 100).then(() => false) : advance.apply(this, given)
  })
  const c = await cluster.start('c', options)
  const moved = () =>
    model.sent
      .map((_, id) => a.cluster.facts.shardOf(`ticket/t${id}`))
      .filter(({ owner, from }) => owner === c.cluster.member && from === 0)
  await cluster.advance(20_000)
  for (const id of model.sent.keys()) await cluster.through(model.write(client, id))
  await cluster.through(model.check(client))
  expect(moved()).toEqual([])
  spy.mockRestore()
  await cluster.advance(5_000)
  expect(moved()).not.toEqual([])
  await cluster.through(model.check(client))
})
