// A node of an embedded cluster reads from its own copies, and only when that is exact.
import { expect, test, vi } from 'vitest'
import { clusterFinalize } from '../../../../../node/commands/built-in/cluster/releases/cluster-finalize.ts'
import { readLeaseMs, ReadLeases } from '../../../../../node/cluster/mirrors/in-sync/read-leases.ts'
import { SqliteFile } from '../../../../../node/features/queries/indexes/sqlite/sqlite-file.ts'
import { numberingSpan } from '../../../../../runtime/contracts/journal.ts'
import { journalOf, keys, ShelfCluster } from './shelf-cluster.ts'

const paths = ['shelf/r-0', 'rack/r-0']

test('with two mirrors, no node asks another for rows or records', async () => {
  const cluster = await ShelfCluster.open()
  for (const reader of cluster.running) expect(await cluster.remoteReadsOf(reader)).toEqual([])
})

test('with one mirror, a node asks only the owner whose copy it lacks', async () => {
  const cluster = await ShelfCluster.open({ mirrors: 1 })
  for (const reader of cluster.running) {
    const members = [...reader.cluster.facts.members()].filter(({ name }) => name !== reader.name)
    const unmirrored = members.filter(({ mirrors }) => !mirrors.includes(reader.cluster.member))
    expect([...new Set(await cluster.remoteReadsOf(reader))]).toEqual(unmirrored.map(({ name }) => name))
  }
})

test('a copy answers before and after the cluster is finalized', async () => {
  const cluster = await ShelfCluster.open({ foundingLevel: 10 })
  const [a, b] = cluster.running
  expect(await cluster.remoteReadsOf(a)).toEqual([])
  await cluster.through(clusterFinalize.run({}, { node: a.node }))
  await cluster.warmUp()
  expect(await cluster.remoteReadsOf(b)).toEqual([])
})

test.each(paths)('no node shows a write to "%s" while one mirror lacks it', async (path) => {
  const cluster = await ShelfCluster.open()
  const [owner, , slow] = cluster.nodesOf(path)
  const heal = cluster.slowSyncs(slow, 700)
  let isStored = false
  const adding = cluster.add(owner, path, 'second')
  const early: string[] = []
  const { tip } = journalOf(slow)
  journalOf(slow).onTip(() => (isStored ||= journalOf(slow).tip > tip))
  const reads: Promise<unknown>[] = []
  for (const waitMs of [20, 200]) {
    await cluster.advance(waitMs)
    for (const read of cluster.running.flatMap((one) => cluster.itemsOn(one, path)))
      reads.push(read.then((items) => isStored || early.push(items)))
  }
  await cluster.through(Promise.all([adding, ...reads]))
  heal()
  expect(early.filter((items) => items !== 'first')).toEqual([])
  expect(await cluster.shown(path)).toEqual(['first,second'])
})

test('a cached result does not wait for a slow commit that leaves it unchanged', async () => {
  const cluster = await ShelfCluster.open()
  const [owner, mirror, slow] = cluster.nodesOf('shelf/r-0')
  const readAll = () =>
    Promise.all(
      [owner, mirror].map(({ node }) => node.queries.query('shelf', { where: { size: { gt: 5 } } })),
    )
  const before = await cluster.through(readAll())
  const heal = cluster.slowSyncs(slow, 700)
  const adding = cluster.add(owner, 'shelf/r-0', 'second')
  for (const waitMs of [20, 300]) {
    await cluster.advance(waitMs)
    expect(await cluster.through(readAll(), 10)).toEqual(before)
  }
  await cluster.through(adding)
  heal()
})

test('a read of other keys does not wait for a slow commit', async () => {
  const cluster = await ShelfCluster.open()
  const [owner, mirror, slow] = cluster.nodesOf('shelf/r-0')
  const heal = cluster.slowSyncs(slow, 700)
  const adding = cluster.add(owner, 'shelf/r-0', 'second')
  await cluster.advance(20)
  const reads = [owner, mirror].map(({ node }) => node.queries.query('shelf', { keys: keys.slice(1) }))
  expect((await cluster.through(Promise.all(reads), 10)).map(({ rows }) => rows.length)).toEqual([8, 8])
  await cluster.through(adding)
  heal()
})

test.each([1, 2])('with %i mirrors, a result that lacked a write in flight is not kept', async (mirrors) => {
  const cluster = await ShelfCluster.open({ mirrors })
  const [owner, mirror] = cluster.holdersOf('shelf/r-0')
  await cluster.shown('shelf/r-0')
  const heal = cluster.slowSyncs(mirror, 700)
  const adding = cluster.add(owner, 'shelf/r-0', 'second')
  await cluster.advance(readLeaseMs + 20)
  // The owner reports the record, and the copy does not have it yet.
  expect(await cluster.shown('shelf/r-0', [mirror])).toEqual(['first'])
  await cluster.through(adding)
  heal()
  expect(await cluster.shown('shelf/r-0')).toEqual(['first,second'])
})

test.each(paths)(
  'a mirror that was dropped does not answer for "%s" from its copy or its caches',
  async (path) => {
    const cluster = await ShelfCluster.open({ mirrors: 1 })
    const [owner, dropped] = cluster.holdersOf(path)
    await cluster.shown(path)
    const { server } = dropped.cluster.mirrors
    const deaf = vi.spyOn(server, 'handle').mockImplementation(async () => undefined)
    await cluster.through(cluster.add(owner, path, 'second'))
    expect(cluster.inSyncOf(owner, path)).not.toContain(dropped.name)
    expect(await cluster.shown(path, [dropped])).toEqual(['first,second'])
    // Meanwhile the owner has matched the copy of its new mirror.
    await cluster.warmUp()
    await cluster.through(cluster.add(owner, path, 'third'))
    expect(await cluster.shown(path, [dropped])).toEqual(['first,second,third'])
    deaf.mockRestore()
  },
)

test('the cache of get follows a node from its copy to the owner and back', async () => {
  // Without leases, each read makes a check.
  vi.spyOn(ReadLeases.prototype, 'grant').mockReturnValue(false)
  const cluster = await ShelfCluster.open({ mirrors: 1 })
  const path = 'shelf/r-0'
  const [owner, mirror] = cluster.holdersOf(path)
  const { reads } = owner.cluster.mirrors
  await cluster.shown(path)
  // The mirror caches a state that the owner has already reported as outdated, and then loses its grant.
  const heal = cluster.slowSyncs(mirror, 300)
  const adding = cluster.add(owner, path, 'second')
  await cluster.advance(20)
  expect(await cluster.shown(path, [mirror])).toEqual(['first'])
  const unmatched = vi.spyOn(reads, 'isMatched').mockReturnValue(false)
  owner.cluster.mirrors.mayDiffer(path)
  await cluster.through(mirror.node.queries.query('rack', {}))
  await cluster.through(adding)
  heal()
  expect(await cluster.shown(path, [mirror])).toEqual(['first,second'])
  expect(await cluster.remoteReadsOf(mirror)).toContain(owner.name)
  unmatched.mockRestore()
  await cluster.through(cluster.add(owner, path, 'third'))
  await cluster.warmUp()
  expect(await cluster.remoteReadsOf(mirror)).not.toContain(owner.name)
  expect(await cluster.shown(path)).toEqual(['first,second,third'])
})

test.each(['shelf/r-0', 'shelf/r-new'])(
  'a record of "%s" that only a mirror has is never shown',
  async (path) => {
    let stranded = 0
    // The node that takes over must be the one without the record.
    for (const order of [
      [0, 1, 2],
      [0, 2, 1],
    ]) {
      const cluster = await ShelfCluster.open()
      const before = await cluster.shown(path)
      const nodes = order.map((place) => cluster.nodesOf(path)[place])
      await cluster.strandRecord(path, nodes)
      await cluster.advance(5_000)
      if (cluster.nodesOf(path)[0] !== nodes[2]) continue
      stranded++
      expect(await cluster.shown(path)).toEqual(before)
      // Nodes read from their copies again once every replica is back.
      await cluster.startNode(nodes[0].name)
      await cluster.until(() => cluster.running.every((one) => one.cluster.mayAct))
      for (let round = 0; round < 24; round++) {
        expect(await cluster.shown(path)).toEqual(before)
        await cluster.advance(250)
      }
    }
    expect(stranded).toBe(1)
  },
)

test.each(paths)('a copy of "%s" follows an owner whose numbers have an offset', async (path) => {
  const cluster = await ShelfCluster.open()
  const [owner, ...mirrors] = cluster.nodesOf(path)
  const [, key] = path.split('/')
  // The index hears what it would from an owner whose copy was once reset.
  const { update } = owner.node.queries
  vi.spyOn(owner.node.queries, 'update').mockImplementationOnce(([id, seq, fields], version) =>
    update.call(owner.node.queries, [id, seq + numberingSpan, fields], version),
  )
  for (const item of ['second', 'third']) {
    await cluster.through(cluster.add(owner, path, item))
    await cluster.advance(2_500)
  }
  for (const { node } of mirrors) {
    // No earlier query has this form, so the table answers.
    const { rows } = await cluster.through(
      node.queries.query(path.split('/')[0], { where: { size: { gt: 1 } } }),
    )
    expect(rows).toEqual([{ key, fields: { row: 'r', size: 3, items: 'first,second,third' } }])
  }
})

test('a node whose release indexes differently asks the owners', async () => {
  const cluster = await ShelfCluster.open({}, (name) => (name === 'c' ? 2 : 1))
  const newer = cluster.node('c')
  for (const key of keys) await cluster.through(cluster.add(newer, `rack/${key}`, 'second'))
  await cluster.advance(2_500)
  const expected = keys.map((key) => cluster.nodesOf(`rack/${key}`)[0] === newer)
  expect(new Set(expected).size).toBe(2)
  for (const { node } of cluster.running) {
    const { rows } = await cluster.through(node.queries.query('rack', { keys }))
    expect(rows.map(({ fields }) => 'first' in fields)).toEqual(expected)
  }
  // The older nodes have not stored the rows that the newer one has sent.
  cluster.kill('c')
  await cluster.advance(5_000)
  const { rows } = await cluster.through(cluster.node('a').node.queries.query('rack', { keys }))
  expect(rows.map(({ fields }) => 'first' in fields)).toEqual(keys.map(() => false))
})

test('a node without its lease does not read its own shards', async () => {
  const cluster = await ShelfCluster.open()
  const [owner, other] = cluster.nodesOf('shelf/r-0')
  await cluster.shown('shelf/r-0')
  cluster.freeze(owner.name)
  await cluster.advance(6_000)
  await cluster.through(cluster.add(other, 'shelf/r-0', 'second'))
  const heal = cluster.cutOff([owner.name])
  cluster.thaw(owner.name)
  const reading = owner.node.queries.query('shelf', { keys: ['r-0'], timeoutMs: 60_000 })
  await cluster.advance(100)
  heal()
  expect((await cluster.through(reading)).rows[0].fields.items).toBe('first,second')
})

test('a mirror indexes events without a replay, and writes and reads share few statements', async () => {
  const cluster = await ShelfCluster.open()
  const [owner, reader] = cluster.nodesOf('rack/r-0')
  const replays = cluster.running.map((one) => vi.spyOn(journalOf(one), 'read'))
  const statements = vi.spyOn(SqliteFile.prototype, 'run')
  const writes = 40
  for (let count = 2; count <= writes + 1; count++) {
    await cluster.through(cluster.add(owner, 'rack/r-0', 'item'))
    const { rows } = await cluster.through(reader.node.queries.query('rack', { keys: ['r-0'] }))
    expect(rows[0].fields.size).toBe(count)
  }
  await cluster.advance(2_500)
  expect(replays.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 0])
  expect(statements.mock.calls.length).toBeLessThan(writes)
})
