// Under a read lease, a mirror needs no check. So no write may be acknowledged without it until the lease has ended.
import { expect, test, vi } from 'vitest'
import { readLeaseMs } from '../../../../../node/cluster/mirrors/in-sync/read-leases.ts'
import { ShelfCluster } from './shelf-cluster.ts'

const path = 'shelf/r-0'

async function itemsByKey({ node }, key = 'r-0'): Promise<string> {
  return (await node.queries.query('shelf', { keys: [key], timeoutMs: 60_000 })).rows[0]?.fields.items ?? ''
}

/** Reads by key and with `get` until the mirror has a lease that has only just begun. */
async function renewLease(cluster: ShelfCluster, mirror): Promise<void> {
  await cluster.advance(readLeaseMs)
  await cluster.shown(path, [mirror])
}

/** Loses the records that are sent to a node, which stays a member. */
function dropCopiesTo({ cluster }): void {
  vi.spyOn(cluster.mirrors.server, 'handle').mockImplementation(async () => undefined)
}

test('ten reads by key and ten gets make no check', async () => {
  const cluster = await ShelfCluster.open()
  const [, mirror] = cluster.nodesOf(path)
  await renewLease(cluster, mirror)
  const calls = vi.spyOn(mirror.cluster.calls, 'send')
  for (let count = 0; count < 10; count++) {
    await cluster.through(itemsByKey(mirror))
    await cluster.through(cluster.stateOn(mirror, path))
  }
  expect(calls.mock.calls.filter(([, method]) => method === 'writes')).toEqual([])
})

test('a mirror that misses the end of its place in the set stops reading when its lease ends', async () => {
  const cluster = await ShelfCluster.open({ mirrors: 1 })
  const [owner, mirror] = cluster.holdersOf(path)
  dropCopiesTo(mirror)
  let isAcknowledged = false
  void cluster.add(owner, path, 'second').then(() => (isAcknowledged = true))
  // Each read renews the lease if it can.
  for (let isDue = false; !isDue; await cluster.advance(5)) {
    isDue = isAcknowledged
    expect(await cluster.through(itemsByKey(mirror))).toMatch(isDue ? /^first,second$/ : /^first/)
  }
})

test("a new owner waits for the previous owner's leases before it drops a replica", async () => {
  const cluster = await ShelfCluster.open()
  const [owner] = cluster.nodesOf(path)
  const shardIn = ({ cluster: { facts } }) => facts.shardOf(path)
  await cluster.through(owner.cluster.drain(owner.cluster.member))
  const isWriter = (one): boolean => shardIn(one).from === 0 && shardIn(one).owner === one.cluster.member
  await cluster.until(() => cluster.running.some((one) => one !== owner && isWriter(one)))
  const successor = cluster.running.find((one) => one !== owner && isWriter(one))
  const holder = cluster.running.find((one) => one !== owner && one !== successor)
  const startMs = cluster.clock.now()
  await cluster.through(successor.cluster.mirrors.sets.exclude(holder.cluster.member, path))
  expect(cluster.clock.now() - startMs).toBeGreaterThanOrEqual(readLeaseMs)
})

test('a write waits for the lease of a node that the council has taken out of the set', async () => {
  const cluster = await ShelfCluster.open()
  const [owner, mirror] = cluster.nodesOf(path)
  await renewLease(cluster, mirror)
  // As when the owner applies a drain and a retirement at once, and the mirror has applied neither.
  const { facts, mirrors } = owner.cluster
  const replicas = facts.replicas.bind(facts)
  vi.spyOn(facts, 'replicas').mockImplementation((key) => {
    const set = replicas(key)
    return { ...set, inSync: set.inSync.filter((node) => node !== mirror.name) }
  })
  vi.spyOn(mirrors.sets, 'mirrorsOf').mockReturnValue([])
  vi.spyOn(mirrors.sets.runner, 'start').mockImplementation((unit) => ({
    ...unit,
    phase: 'copying',
    missed: new Set(),
  }))
  mirrors.commitStatus.matchVersion++
  await cluster.through(cluster.add(owner, path, 'second'))
  expect(await cluster.through(itemsByKey(mirror))).toBe('first,second')
})

test("a new owner's writes wait for the lease that a retired node may have from the previous one", async () => {
  const cluster = await ShelfCluster.open()
  const [owner, mirror] = cluster.nodesOf(path)
  const { facts, mirrors } = owner.cluster
  const { peer } = facts.member(mirror.cluster.member)
  vi.spyOn(facts, 'keptDrainOf').mockImplementation((one) => (one === peer ? { until: 'never' } : undefined))
  const startMs = cluster.clock.now()
  mirrors.sets.leases.changed({ type: 'shard-changed' })
  await cluster.through(cluster.add(owner, path, 'second'))
  expect(cluster.clock.now() - startMs).toBeGreaterThanOrEqual(readLeaseMs)
})

test('a lease does not cover a shard without records', async () => {
  const cluster = await ShelfCluster.open({ paths: [path] })
  const [owner, mirror, unused] = cluster.nodesOf(path)
  // An owner's first write gives all its shards records, but not those that it gets later.
  await cluster.through(owner.cluster.drain(unused.cluster.member))
  await cluster.warmUp()
  const key = Array.from({ length: 50 }, (_, number) => `r-new${number}`).find(
    (one) =>
      cluster.nodesOf(`shelf/${one}`)[0] === owner && cluster.inSyncOf(owner, `shelf/${one}`).length === 0,
  )
  expect(key).toBeDefined()
  await renewLease(cluster, mirror)
  const calls = vi.spyOn(mirror.cluster.calls, 'send')
  await cluster.through(itemsByKey(mirror, key))
  expect(calls.mock.calls.map(([, method]) => method)).toEqual(['writes'])
})

test('a failover does not wait for read leases', async () => {
  const cluster = await ShelfCluster.open()
  const [owner, mirror] = cluster.nodesOf(path)
  await cluster.shown(path)
  cluster.kill(owner.name)
  await cluster.until(() => mirror.cluster.facts.member(owner.cluster.member) === undefined)
  const startMs = cluster.clock.now()
  await cluster.through(cluster.add(mirror, path, 'second'))
  expect(cluster.clock.now() - startMs).toBeLessThan(readLeaseMs / 2)
})
