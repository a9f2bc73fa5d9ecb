// A new owner may have a record that its predecessor never acknowledged. Once a read has shown it, it must not be lost.
import { describe, expect, test, vi } from 'vitest'
import { liveHubOf } from '../../../../../node/features/live-views/live-hub.ts'
import { planQuery } from '../../../../../node/features/queries/plan/query-plan.ts'
import { shardKey } from '../../../../../runtime/cluster/state/replicas/replica-set.ts'
import { journalOf, keys, ShelfCluster } from './shelf-cluster.ts'

const [path, key] = ['rack/r-0', 'r-0']
const both = 'first,stranded'

/** Each returns the items of the entity. */
const reads = {
  'a get': async (cluster: ShelfCluster, on) => (await cluster.stateOn(on, path)).items.join(),
  'a query by key': (_, on) => queried(on, { keys: [key] }),
  'a query by a condition': (_, on) => queried(on, { where: { row: 'r' } }),
  'a query with staleMs': (_, on) => queried(on, { where: { row: 'r' }, staleMs: 100 }),
  'a watched query': (_, on) => watched(on, { where: { row: 'r' } }),
}

function itemsIn({ rows }): string {
  return rows.find((row) => row.key === key)?.fields.items
}

async function queried({ node }, query): Promise<string> {
  return itemsIn(await node.queries.query('rack', query))
}

/** The first value that a watcher is sent. */
async function watched({ node }, query): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>()
  const compute = (dependencies) =>
    dependencies.query('rack', planQuery('rack', query), (dependsOn) =>
      node.queries.query('rack', query, { dependsOn }),
    )
  const send = (members: string): boolean => (resolve(members), true)
  const watcher = { viewer: {}, send, stalled() {}, fail: reject }
  const watch = liveHubOf(node).watchComputed({ name: 'rack r', compute }, watcher)
  const frame = await promise.finally(() => watch.end())
  return /"key":"r-0".*?"items":"(.*?)"/.exec(frame)[1]
}

/** Fails over to the only node that has the record. @returns the previous owner, the new one, and the third node */
async function inherit(options, strand = (cluster, nodes) => cluster.strandRecord(path, nodes)) {
  for (const swap of [false, true]) {
    const cluster = await ShelfCluster.open(options)
    const [owner, ...others] = [...new Set([...cluster.holdersOf(path), ...cluster.running])]
    const nodes = [owner, ...(swap ? others.toReversed() : others)]
    await strand(cluster, nodes)
    await cluster.advance(5_000)
    if (cluster.nodesOf(path)[0] === nodes[1]) return { cluster, nodes }
    await cluster[Symbol.asyncDispose]()
  }
  throw new Error('The node with the record has not taken over')
}

/** What the other two nodes show after the new owner is lost too. */
async function afterSecondFailure(cluster: ShelfCluster, [first, second]): Promise<string[]> {
  cluster.kill(second.name)
  await cluster.startNode(first.name)
  await cluster.advance(10_000)
  return await cluster.shown(path)
}

/** The node stops answering its owners' requests to store records. */
function stall({ cluster }) {
  return vi.spyOn(cluster.mirrors.server, 'handle').mockImplementation(async () => undefined)
}

describe.each([{ mirrors: 1 }, { mirrors: 2 }])('with $mirrors mirrors', (options) => {
  test.each(Object.keys(reads))('a record that %s has shown survives a second failure', async (name) => {
    const { cluster, nodes } = await inherit(options)
    expect(await cluster.through(reads[name](cluster, nodes[1]))).toBe(both)
    expect(await afterSecondFailure(cluster, nodes)).toEqual([both])
  })
})

test('without a read, the record is lost, and the previous owner stays in sync', async () => {
  const { cluster, nodes } = await inherit({ mirrors: 1 })
  expect(cluster.inSyncOf(nodes[1], path)).toContain(nodes[0].name)
  expect(await afterSecondFailure(cluster, nodes)).toEqual(['first'])
})

test('a read replicates only the entities that were written since the baseline', async () => {
  const { cluster, nodes } = await inherit({})
  const copies = vi.spyOn(nodes[1].cluster.mirrors.pool.to(nodes[2].cluster.member), 'copy')
  expect(keys.filter((one) => cluster.nodesOf(`rack/${one}`)[0] === nodes[1]).length).toBeGreaterThan(1)
  expect(await cluster.shown(path)).toEqual([both])
  expect(copies.mock.calls.map(([{ id }]) => id)).toEqual([path])
})

test('a query fails while a stalled replica lacks the record, until that replica is back', async () => {
  const { cluster, nodes } = await inherit({})
  const heal = cluster.slowSyncs(nodes[2], 2_500)
  const early = queried(nodes[1], { keys: [key], timeoutMs: 1_500 })
  await expect(cluster.through(early)).rejects.toMatchObject({ code: 'records-unreachable' })
  heal()
  expect(await cluster.through(queried(nodes[1], { keys: [key] }))).toBe(both)
})

test('a baseline does not hide a write in flight', async () => {
  const { cluster, nodes } = await inherit({}, async (opened, [owner, holder, other]) => {
    const restore = opened.remainsOf(owner.name).imageOfJournal()
    const stalled = stall(other)
    void opened.add(owner, path, 'stranded').catch(() => undefined)
    await opened.advance(30)
    // The comparison with the stalled node does not end, so leave it out.
    const { send } = owner.cluster.calls
    vi.spyOn(owner.cluster.calls, 'send').mockImplementation((member, method, input) =>
      member === other.cluster.member && method === 'list-streams'
        ? Promise.reject(new Error('stalled'))
        : send.call(owner.cluster.calls, member, method, input),
    )
    await opened.through(owner.cluster.mirrors.baselines.renew())
    await opened.advance(100)
    expect((await opened.through(journalOf(holder).head(path))).seq).toBe(2)
    opened.kill(owner.name)
    restore()
    stalled.mockRestore()
  })
  expect(await cluster.through(queried(nodes[1], { keys: [key] }))).toBe(both)
  expect(await afterSecondFailure(cluster, nodes)).toEqual([both])
})

test('a baseline does not hide an inherited record from a replica that is down', async () => {
  const { cluster, nodes } = await inherit({ mirrors: 1 })
  const [first, second, third] = nodes
  // A catch-up, as at the end of the hold, gives the record to the third node. The first is still in the set, and lacks it.
  const { sets } = second.cluster.mirrors
  const { shard } = second.cluster.facts.shardOf(path)
  const { tip } = journalOf(second)
  sets.runner.start({ key: shardKey(shard), member: third.cluster.member, epoch: 0 })
  await cluster.advance(2_000)
  expect((await cluster.through(journalOf(third).head(path))).seq).toBe(2)
  expect(cluster.inSyncOf(second, path)).toContain(first.name)
  expect(second.cluster.facts.newestBaselineOf(shard, second.name)).toBeLessThan(tip)
})

/** The streams that reads of all entities make the owners replicate. */
async function replicatedByReads(cluster: ShelfCluster): Promise<string[]> {
  const spies = cluster.running.map((one) => vi.spyOn(one.cluster.mirrors.commitStatus, 'add'))
  for (const { node } of cluster.running)
    await cluster.through(node.queries.query('rack', { count: true, limit: 1 }))
  return spies.flatMap(({ mock }) => mock.calls.map(([, id]) => id))
}

test('after a handoff to a node that has just copied the shards, a read replicates nothing', async () => {
  const cluster = await ShelfCluster.open({ mirrors: 1 })
  const { cluster: added } = await cluster.startNode('d')
  await cluster.advance(8_000)
  expect(keys.some((one) => added.facts.shardOf(`rack/${one}`).owner === added.member)).toBe(true)
  expect(await replicatedByReads(cluster)).toEqual([])
})

test('after a failover to a node that has copied many entities, a read replicates nothing', async () => {
  const paths = Array.from({ length: 750 }, (_, number) => `rack/r-${number}`)
  const cluster = await ShelfCluster.open({ mirrors: 1, paths })
  const [owner, mirror] = cluster.holdersOf(path)
  await cluster.through(mirror.cluster.drain(mirror.cluster.member))
  await cluster.advance(15_000)
  expect(cluster.inSyncOf(owner, path)).not.toContain(mirror.name)
  cluster.kill(owner.name)
  await cluster.advance(5_000)
  const inherited = await replicatedByReads(cluster)
  expect(inherited.length).toBeLessThan(10)
})

test('a large catch-up makes an idle owner renew its baselines once', async () => {
  const paths = Array.from({ length: 750 }, (_, number) => `rack/r-${number}`)
  const cluster = await ShelfCluster.open({ mirrors: 1, paths })
  const holders = cluster.holdersOf(path)
  const { baselines, ownership, sets } = holders[0].cluster.mirrors
  const { member } = cluster.running.find((one) => !holders.includes(one)).cluster
  const renewals = vi.spyOn(baselines, 'renew')
  for (const shard of ownership.shardKeys()) sets.runner.start({ key: shard, member, epoch: 0 })
  await cluster.advance(10_000)
  expect(renewals).toHaveBeenCalledTimes(1)
})

test('a handoff passes on a record that is still uncommitted', async () => {
  const { cluster, nodes } = await inherit({ mirrors: 1 })
  const [, second, third] = nodes
  await cluster.through(second.node.queries.query('shelf', {}))
  const events = vi.spyOn(third.cluster.mirrors.commitStatus, 'apply')
  await cluster.through(second.cluster.drain(second.cluster.member))
  await cluster.until(() => third.cluster.mirrors.ownership.ofActor(path) !== undefined)
  expect(events.mock.calls.flatMap(([, { note }]) => note?.[2] ?? [])).toEqual([path])
  expect(third.cluster.mirrors.reads.areCommitted({ type: 'rack', paths: [path] })).toBe(false)
  await cluster.advance(2_000)
  expect(await cluster.shown(path)).toEqual([both])
})
