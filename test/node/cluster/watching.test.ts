// Tests cluster watches. Failover of a root is not a termination.
import { expect, test } from 'vitest'
import { counter } from '../../../scenarios/stories/hello/counter.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import type { ClusterNode } from '../../../scenarios/testing/test-cluster.ts'

const load = ['scenarios/stories/hello/counter.ts']

/** Watches a root from outside any actor on several nodes. @returns the exits each has seen */
function listenIn(nodes: readonly ClusterNode[], path: string): string[] {
  const heard: string[] = []
  for (const { name, node } of nodes) node.find(path)!.watch(({ cause }) => heard.push(`${name} ${cause}`))
  return heard
}

test('does not notify watchers of a failover, even on the new owner', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c'], { load })
  await cluster.through(c!.node.spawn(counter, { name: 'clicks', place: { node: 'c' } }))
  await cluster.until(() => [a!, b!].every(({ cluster: own }) => own.facts.home('clicks') !== undefined))
  const heard = listenIn([a!, b!], 'clicks')
  await cluster.advance(100)
  cluster.kill('c')
  await cluster.until(() => a!.cluster.facts.home('clicks')?.member !== c!.cluster.member)
  await cluster.advance(5_000)
  expect(heard).toEqual([])
  expect(await cluster.through(a!.node.find('clicks')!.ask('value'))).toBe(0)
  a!.node.find('clicks')!.stop()
  await cluster.advance(1_000)
  expect(heard.toSorted()).toEqual(['a stopped', 'b stopped'])
})

test.each([0, 1])('watches on a removed node follow its former roots: %d threads', async (threads) => {
  await using cluster = new TestCluster()
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c'], { load, threads })
  const options = { place: { node: 'c' } } as const
  const own = await cluster.through(c!.node.spawn(counter, { name: 'clicks', ...options }))
  await cluster.through(c!.node.spawn(counter, { name: 'brief', onNodeLoss: 'stop', ...options }))
  await cluster.until(() => [a!, b!].every(({ cluster: own }) => own.facts.home('brief') !== undefined))
  const heard = ['clicks', 'brief'].map((path) => listenIn([a!, b!, c!], path))
  await cluster.advance(100)
  const heal = cluster.cutOff(['c'])
  await cluster.until(() => a!.cluster.facts.memberCount === 2)
  await cluster.advance(5_000)
  heal()
  await cluster.until(() => c!.cluster.mayAct && a!.cluster.facts.memberCount === 3)
  await cluster.advance(5_000)
  expect(heard.map((all) => all.toSorted())).toEqual([[], ['a node-lost', 'b node-lost', 'c node-lost']])
  a!.node.find('clicks')!.stop()
  await cluster.advance(1_000)
  expect(heard[0]!.toSorted()).toEqual(['a stopped', 'b stopped', 'c stopped'])
  // Killing the stale copy does not count as the root's exit.
  const late: string[] = []
  for (const ref of [own, refAt(c!.node.runtime.host, 'clicks')]) ref.watch(({ cause }) => late.push(cause))
  await cluster.advance(1_000)
  expect(late).toEqual(['never-existed', 'never-existed'])
})

test('a removed node keeps watching remote anonymous roots', async () => {
  await using cluster = new TestCluster()
  const [a, , c] = await cluster.startAll(['a', 'b', 'c'], { load })
  const born = await cluster.through(a!.node.spawn(counter))
  const heard: string[] = []
  refAt(c!.node.runtime.host, born.path).watch(({ cause }) => heard.push(cause))
  await cluster.advance(100)
  const heal = cluster.cutOff(['c'])
  await cluster.until(() => a!.cluster.facts.memberCount === 2)
  heal()
  await cluster.until(() => c!.cluster.mayAct && a!.cluster.facts.memberCount === 3)
  await cluster.advance(1_000)
  expect(heard).toEqual([])
  born.stop()
  await cluster.advance(1_000)
  expect(heard).toEqual(['stopped'])
})

test('a node with a stale replica does not report a live actor as nonexistent', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c'], { load })
  cluster.diskOf('c')!.hook = ({ op }) => (op === 'sync' ? { fail: 'other' } : undefined)
  await cluster.through(a!.node.spawn(counter, { name: 'clicks', place: { node: 'a' } }))
  await cluster.until(() => b!.cluster.facts.home('clicks') !== undefined)
  expect(c!.cluster.facts.home('clicks')).toBe(undefined)
  const heard: string[] = []
  refAt(c!.node.runtime.host, 'clicks').watch(({ cause }) => heard.push(cause))
  await cluster.advance(10_000)
  expect(heard).toEqual([])
})

test('reports the exit of the restarted root when it stopped on a partitioned node', async () => {
  await using cluster = new TestCluster()
  const [a, , c] = await cluster.startAll(['a', 'b', 'c'], { load, threads: 1 })
  const own = await cluster.through(c!.node.spawn(counter, { name: 'clicks', place: { node: 'c' } }))
  const before = listenIn([c!], 'clicks')
  await cluster.advance(1_000)
  const heal = cluster.cutOff(['c'])
  own.stop()
  await cluster.advance(10)
  expect(before).toEqual(['c stopped'])
  await cluster.until(() => a!.cluster.facts.memberCount === 2)
  const heard = listenIn([c!], 'clicks')
  await cluster.advance(1_000)
  expect(heard).toEqual([])
  heal()
  await cluster.until(() => c!.cluster.mayAct && a!.cluster.facts.memberCount === 3)
  await cluster.advance(1_000)
  expect(heard).toEqual([])
  a!.node.find('clicks')!.stop()
  await cluster.advance(1_000)
  expect(heard).toEqual(['c stopped'])
})

test.each(['a', 'b', 'c'])(
  'does not attribute a late exit to a successor of the same name on %s',
  async (next) => {
    await using cluster = new TestCluster()
    const [a, b, c] = await cluster.startAll(['a', 'b', 'c'], { load })
    const first = await cluster.through(b!.node.spawn(counter, { name: 'clicks', place: { node: 'b' } }))
    await cluster.until(() => [a!, c!].every(({ cluster: own }) => own.facts.home('clicks') !== undefined))
    const former = listenIn([c!], 'clicks')
    await cluster.advance(100)
    const heal = cluster.network.partition({ from: ['b'], to: ['c'], isOneWay: true, flavour: 'drop' })
    first.stop()
    await cluster.until(() => a!.cluster.facts.home('clicks') === undefined)
    const place = { node: next }
    const second = await cluster.through(a!.node.spawn(counter, { name: 'clicks', place }))
    await cluster.until(() => c!.cluster.facts.home('clicks')?.node === next)
    const later = listenIn([a!, c!], 'clicks')
    await cluster.advance(100)
    expect([former, later]).toEqual([[], []])
    heal()
    await cluster.advance(1_000)
    expect([former, later]).toEqual([['c stopped'], []])
    second.stop()
    await cluster.advance(1_000)
    expect([former, later.toSorted()]).toEqual([['c stopped'], ['a stopped', 'c stopped']])
  },
)

test('does not apply a late watch response to a local successor', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c'], { load })
  const isKnown = (node: string | undefined): boolean =>
    [a!, b!, c!].every(({ cluster: own }) => own.facts.home('clicks')?.node === node)
  const place = { node: 'b' }
  const first = await cluster.through(b!.node.spawn(counter, { name: 'clicks', place }))
  await cluster.until(() => isKnown('b'))
  const former = listenIn([c!], 'clicks')
  await cluster.advance(100)
  await cluster.through(b!.node.move(first, { node: 'c' }))
  await cluster.advance(100)
  const heal = cluster.network.partition({ from: ['c'], to: ['b'], isOneWay: true, flavour: 'drop' })
  c!.node.find('clicks')!.stop()
  await cluster.until(() => isKnown(undefined))
  expect(former).toEqual(['c stopped'])
  const second = await cluster.through(b!.node.spawn(counter, { name: 'clicks', place }))
  await cluster.until(() => isKnown('b'))
  const later = listenIn([c!], 'clicks')
  heal()
  await cluster.advance(1_000)
  expect(later).toEqual([])
  second.stop()
  await cluster.advance(1_000)
  expect([former, later]).toEqual([['c stopped'], ['c stopped']])
})

test('reports the exit of a moved root even after its name is reused', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c'], { load })
  const first = await cluster.through(b!.node.spawn(counter, { name: 'clicks', place: { node: 'b' } }))
  await cluster.until(() => c!.cluster.facts.home('clicks') !== undefined)
  const heard = listenIn([c!], 'clicks')
  await cluster.advance(100)
  await cluster.through(b!.node.move(first, { node: 'a' }))
  await cluster.until(() => c!.cluster.facts.home('clicks')?.node === 'a')
  const late = listenIn([c!], 'clicks')
  await cluster.advance(100)
  // The watch goes through the previous home first.
  const heal = cluster.network.partition({ from: ['b'], to: ['c'], isOneWay: true, flavour: 'drop' })
  a!.node.find('clicks')!.stop()
  await cluster.until(() => a!.cluster.facts.home('clicks') === undefined)
  await cluster.through(a!.node.spawn(counter, { name: 'clicks', place: { node: 'a' } }))
  await cluster.advance(100)
  heal()
  await cluster.advance(1_000)
  expect([heard, late]).toEqual([['c stopped'], ['c stopped']])
})

test('a lagging owner does not report the exit of a predecessor for its new root', async () => {
  await using cluster = new TestCluster()
  const [b, a, c] = await cluster.startAll(['b', 'a', 'c'], { load })
  const first = await cluster.through(b!.node.spawn(counter, { name: 'clicks', place: { node: 'b' } }))
  await cluster.until(() => c!.cluster.facts.home('clicks') !== undefined)
  const former = listenIn([c!], 'clicks')
  await cluster.advance(100)
  const heal = cluster.network.partition({ from: ['b'], to: ['c'], isOneWay: true, flavour: 'drop' })
  first.stop()
  await cluster.until(() => a!.cluster.facts.home('clicks') === undefined)
  const second = a!.node.spawn(counter, { name: 'clicks', place: { node: 'c' } })
  await cluster.until(() => a!.cluster.facts.home('clicks')?.node === 'c')
  expect(c!.cluster.facts.home('clicks')?.node).toBe('b')
  const later = listenIn([a!], 'clicks')
  await cluster.advance(100)
  heal()
  await cluster.through(second)
  await cluster.advance(1_000)
  expect([former, later]).toEqual([['c stopped'], []])
  c!.node.find('clicks')!.stop()
  await cluster.advance(1_000)
  expect(later).toEqual(['a stopped'])
})

test.each([0, 1])(
  'a node that stops without a lease reports no exit for a root that fails over: %d threads',
  async (threads) => {
    await using cluster = new TestCluster()
    const [a, , c] = await cluster.startAll(['a', 'b', 'c'], { load, threads })
    await cluster.through(c!.node.spawn(counter, { name: 'clicks', place: { node: 'c' } }))
    await cluster.until(() => a!.cluster.facts.home('clicks') !== undefined)
    const heard = listenIn([a!], 'clicks')
    await cluster.advance(100)
    // What such a node does instead of stopping its actors.
    c!.cluster.beginLeave()
    c!.node.coordinator!.disown()
    await cluster.advance(100)
    cluster.kill('c')
    await cluster.advance(5_000)
    expect([heard, await cluster.through(a!.node.find('clicks')!.ask('value'))]).toEqual([[], 0])
  },
)
