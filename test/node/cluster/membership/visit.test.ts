// A visitor uses the cluster, but the cluster never depends on it.
import { expect, test, vi } from 'vitest'
import { lostNodes } from '../../../../node/inspector/cluster-monitor.ts'
import { visitorLabel } from '../../../../runtime/cluster/state/member.ts'
import { holdersOf } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { account } from '../../../../scenarios/stories/hello/account.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const load = [new URL('../../../../scenarios/stories/hello/account.ts', import.meta.url).href]
const visiting = { load, labels: [visitorLabel], mirrors: 0 }

test.each([2, 3])(
  'a visitor of %i nodes gets no shard, copy, vote or automatically placed root',
  async (count) => {
    await using cluster = new TestCluster()
    await cluster.startAll(['a', 'b', 'c'].slice(0, count), { load })
    const a = cluster.node('a')
    const visitor = await cluster.start('v', visiting)
    const keys = Array.from({ length: 30 }, (_, i) => `k${i}`)
    await cluster.through(Promise.all(keys.map((key) => visitor.node.entity(account, key).ask('deposit', 1))))
    for (const [i, key] of keys.slice(0, 8).entries())
      await cluster.through(
        a.node.spawn(account, { name: key, place: i % 2 === 0 ? 'anywhere' : { kind: 'trusted' } }),
      )
    await cluster.advance(20_000)
    const { facts, member, health, councilClient } = visitor.cluster
    expect(health.status).toBe('ok')
    expect(facts.shards().filter(({ owner }) => owner === member)).toEqual([])
    expect([...facts.replicaSets()].flatMap(([, set]) => holdersOf(set))).not.toContain('v')
    expect(councilClient.council.voters).not.toContain(councilClient.council.self)
    expect(facts.homeCountOf(member)).toBe(0)
    cluster.kill('v')
    const balances = await cluster.through(
      Promise.all(keys.map((key) => a.node.entity(account, key).ask('balance'))),
    )
    expect(balances).toEqual(keys.map(() => 1))
    await cluster.until(() => a.cluster.facts.memberByName('v') === undefined, 10_000)
  },
)

test('a visitor owns, and takes by a move, only the roots that it spawned', async () => {
  await using cluster = new TestCluster()
  const { node } = await cluster.start('a', { load })
  const visitor = await cluster.start('v', visiting)
  const place = { node: 'a' }
  await cluster.through(visitor.node.spawn(account, { name: 'own', place }))
  const reused = await cluster.through(visitor.node.spawn(account, { name: 'reused', place }))
  reused.stop()
  await cluster.advance(500)
  await cluster.through(node.spawn(account, 'reused'))
  for (const one of [node, visitor.node])
    await cluster.through(one.spawn(account, { name: 'shared', isSingleton: true }))
  expect(visitor.cluster.visit?.ownRoots).toEqual(['own'])
  const move = (path: string): Promise<unknown> =>
    cluster.through(visitor.cluster.moves.move(path, { node: 'v' }))
  await move('own')
  await expect(move('shared')).rejects.toMatchObject({ code: 'move-refused' })
})

test('a visitor reports the records of others that only its journal has', async () => {
  await using cluster = new TestCluster()
  await cluster.start('a', { load })
  const visitor = await cluster.start('v', visiting)
  const own = await cluster.through(visitor.node.spawn(account, 'own'))
  // Bypasses the visit's record of spawns.
  const foreign = await cluster.through(
    visitor.node.coordinator!.spawn({
      definition: account,
      name: 'foreign',
      wish: 'auto',
      options: {},
      args: [],
      onLoss: 'follow',
    }),
  )
  await cluster.through(Promise.all([own.ask('deposit', 1), foreign.ask('deposit', 1)]))
  expect(visitor.cluster.visit?.foreignRecords).toEqual(['foreign'])
})

test('a visitor takes no root of another node, and its own end with it', async () => {
  await using cluster = new TestCluster()
  const a = await cluster.start('a', { load })
  const visitor = await cluster.start('v', visiting)
  await cluster.through(visitor.node.spawn(account, 'own'))
  for (const place of [{ node: 'v' }, { near: a.node.lookup('own') }])
    await expect(cluster.through(a.node.spawn(account, { name: 'other', place }))).rejects.toThrow(
      'is a visitor',
    )
  cluster.kill('v')
  await cluster.until(() => a.cluster.facts.memberByName('v') === undefined, 10_000)
  expect(a.cluster.facts.home('own')).toBeUndefined()
  using _ = vi.spyOn(Date, 'now').mockReturnValue(a.node.runtime.host.clock.wall())
  expect(lostNodes(a.node, [])).toEqual([])
})

test('a visitor names a root that it cannot stop in time, and stops it after a failover', async () => {
  await using cluster = new TestCluster()
  await cluster.startAll(['a', 'b', 'c'], { load })
  const { node, cluster: own } = await cluster.start('v', visiting)
  await cluster.through(node.spawn(account, { name: 'own', place: { node: 'c' } }))
  await cluster.advance(5_000)
  cluster.kill('c')
  expect(await cluster.through(own.visit!.stopOwnRoots(node.runtime.host, 20))).toEqual(['own'])
  expect(await cluster.through(own.visit!.stopOwnRoots(node.runtime.host, 5_000))).toEqual([])
})
