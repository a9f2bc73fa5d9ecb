// Tests cluster singletons, groups, leases, settings and sharding.
import { describe, expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { counter } from '../../../scenarios/stories/hello/counter.ts'
import { drainNode } from '../../../node/cluster/moves/drain.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import type { Cluster } from '../../../node/cluster/cluster.ts'
import type { ClusterNode } from '../../../scenarios/testing/test-cluster.ts'

const single = defineActor('single', {
  state: (by: string) => ({ by }),
  on: { by: (self) => self.state.by },
})

const sprite = defineActor('sprite', {
  state: (key: string) => ({ key, count: 0 }),
  on: { add: (self) => ++self.state.count },
})

test('starts a singleton once and returns it to every spawner', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'])
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct))
  const spawns = nodes.map(({ name, node }) => node.spawn(single, { name: 'boss', isSingleton: true }, name))
  const refs = await cluster.through(Promise.all(spawns))
  const answers = await cluster.through(Promise.all(refs.map((ref) => ref.ask('by'))))
  expect(new Set(answers).size).toBe(1)
})

test('rejects a singleton whose name an ordinary root holds', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await cluster.startAll(['a', 'b'])
  await cluster.until(() => a!.cluster.mayAct && b!.cluster.mayAct)
  await cluster.through(a!.node.spawn(single, 'boss', 'a'))
  const late = b!.node.spawn(single, { name: 'boss', isSingleton: true }, 'b')
  await expect(cluster.through(late)).rejects.toMatchObject({ code: 'name-taken' })
})

test('replicates groups and removes stopped and lost actors', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'])
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
  const [a, b, c] = nodes
  const heard: string[] = []
  a!.cluster.groups.watch('choir', ({ path, isIn }) => heard.push(`${isIn ? '+' : '-'}${path}`))
  const one = await cluster.through(b!.node.spawn(single, { name: 'one', restart: 'temporary' }, 'b'))
  const two = await cluster.through(c!.node.spawn(single, { name: 'two', onNodeLoss: 'stop' }, 'c'))
  b!.cluster.groups.join('choir', one)
  c!.cluster.groups.join('choir', two)
  await cluster.advance(100)
  const paths = (): string[] => a!.cluster.groups.members('choir').map(({ path }) => path)
  expect(paths().toSorted()).toEqual(['one', 'two'])
  one.stop()
  await cluster.advance(100)
  expect(paths()).toEqual(['two'])
  cluster.kill('c')
  await cluster.until(() => a!.cluster.facts.memberCount === 2)
  expect(paths()).toEqual([])
  expect(heard).toEqual(['+one', '+two', '-one', '-two'])
})

test('a lease has one holder until that is lost, and a setting is known to all', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'])
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
  const [a, b, c] = nodes.map(({ cluster: own }) => own)
  const take = (own: Cluster): Promise<unknown> =>
    cluster.through(own.councilClient.proposals.order({ type: 'lease', name: 'nightly', member: own.member }))
  await take(c!)
  await expect(take(a!)).rejects.toMatchObject({ code: 'lease-taken' })
  await cluster.through(b!.councilClient.proposals.order({ type: 'set', key: 'colour', value: 'red' }))
  await cluster.advance(100)
  expect([a, b, c].map((own) => own!.facts.setting('colour'))).toEqual(['red', 'red', 'red'])
  cluster.kill('c')
  await cluster.until(() => a!.facts.memberCount === 2)
  await take(a!)
  expect(a!.facts.lease('nightly')?.member).toBe(a!.member)
  await cluster.through(a.leases.release('nightly', a.leases.get('nightly').epoch))
  const epoch = await cluster.through(b.leases.acquire('nightly'))
  expect(b.leases.get('nightly')).toMatchObject({ member: b.member, epoch })
  await cluster.through(b.settings.set('size', 'large'))
  await cluster.through(b.settings.delete('colour'))
  expect([b.settings.get('size'), b.settings.get('colour')]).toEqual(['large', undefined])
})

test('passivates and reactivates entities when a join moves their shards', async () => {
  await using cluster = new TestCluster()
  const [a] = await cluster.startAll(['a'])
  await cluster.until(() => a!.cluster.mayAct)
  a!.node.entities(sprite)
  const refs = Array.from({ length: 20 }, (_, key) => refAt(a!.node.runtime.host, `sprite/${key}`))
  for (const ref of refs) expect(await cluster.through(ref.ask('add'))).toBe(1)
  const b = await cluster.start('b')
  b.node.entities(sprite)
  const isShared = (): boolean => b.cluster.facts.shards().every(({ from }) => from === 0)
  await cluster.until(() => isShared() && b.cluster.mayAct)
  const owners = new Set(b.cluster.facts.shards().map(({ owner }) => owner))
  expect(owners.size).toBe(2)
  for (const ref of refs) expect(await cluster.through(ref.ask('add'))).toBeGreaterThan(0)
  const awake = b.node.runtime.cells().filter(({ path }) => path.startsWith('sprite/'))
  expect([...awake].length).toBeGreaterThan(0)
})

describe('an actor stays in its groups', () => {
  const load = [new URL('../../../scenarios/stories/hello/counter.ts', import.meta.url).pathname]

  /** Three nodes, a group member on b, and the group events seen by the other two. */
  async function openChoir(cluster: TestCluster, onNodeLoss: 'rehome' | 'wait' = 'rehome') {
    const nodes = await cluster.startAll(['a', 'b', 'c'], { load, threads: 1 })
    await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
    const [a, b, c] = nodes as [ClusterNode, ClusterNode, ClusterNode]
    const ref = await cluster.through(
      b.node.spawn(counter, { name: 'clicks', place: { thread: 1 }, onNodeLoss }),
    )
    b.cluster.groups.join('choir', ref)
    await cluster.advance(100)
    const heard: string[] = []
    for (const { name, cluster: own } of [a, c])
      own.groups.watch('choir', ({ path, isIn }) => heard.push(`${name} ${isIn ? '+' : '-'}${path}`))
    const members = (): string[][] =>
      [a, c].map(({ cluster: own }) => own.groups.members('choir').map(({ path }) => path))
    return { a, b, c, ref, heard, members }
  }

  test('after thread and node moves, and after its former node stops', async () => {
    await using cluster = new TestCluster()
    const { a, b, ref, heard, members } = await openChoir(cluster)
    await cluster.through(b.node.move(ref, { thread: 0 }))
    await cluster.through(a.cluster.drain(b.cluster.member))
    const ends = drainNode(a.cluster, b.cluster.member)
    expect(await cluster.through(ends.next())).toMatchObject({ value: { path: 'clicks', moved: {} } })
    await cluster.advance(1_000)
    await cluster.through(b.node.stop())
    await cluster.advance(10_000)
    expect(a.cluster.facts.memberCount).toBe(2)
    expect([members(), heard]).toEqual([[['clicks'], ['clicks']], []])
    a.node.find('clicks')!.stop()
    await cluster.advance(100)
    expect(heard.toSorted()).toEqual(['a -clicks', 'c -clicks'])
  })

  test('after failover', async () => {
    await using cluster = new TestCluster()
    const { a, heard, members } = await openChoir(cluster)
    cluster.kill('b')
    await cluster.until(() => a.cluster.facts.memberCount === 2)
    await cluster.advance(10_000)
    expect([members(), heard]).toEqual([[['clicks'], ['clicks']], []])
    const [ref] = a.cluster.groups.members('choir')
    expect(await cluster.through(ref!.ask('value'))).toBe(0)
  })

  test('after the loss of the node it moved to', async () => {
    await using cluster = new TestCluster()
    const { b, c, ref, heard, members } = await openChoir(cluster)
    await cluster.through(b.node.move(ref, { node: 'c' }))
    cluster.kill('c')
    await cluster.until(() => b.cluster.facts.memberCount === 2)
    await cluster.advance(10_000)
    expect([members()[0], heard]).toEqual([['clicks'], []])
    expect(c.cluster.member).not.toBe(b.cluster.facts.home('clicks')?.member)
  })

  test('but not when it has to wait for its node', async () => {
    await using cluster = new TestCluster()
    const { a, members } = await openChoir(cluster, 'wait')
    cluster.kill('b')
    await cluster.until(() => a.cluster.facts.memberCount === 2)
    await cluster.advance(100)
    expect(members()).toEqual([[], []])
  })
})
