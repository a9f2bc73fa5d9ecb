// Tests discovery, membership, messaging and failover in an in-process cluster.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { choosy, mood } from './fixtures/gated-start.ts'
import { counter as fileCounter } from '../../../scenarios/stories/hello/counter.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

const counterFile = new URL('../../../scenarios/stories/hello/counter.ts', import.meta.url).pathname

const counter = defineActor('counter', {
  state: (start: number) => ({ count: start }),
  on: {
    add(self, by: number) {
      self.state.count += by
    },
    count(self) {
      return self.state.count
    },
  },
})

/** Uses its whole shutdown timeout. */
const lingering = defineActor('lingering', {
  state: () => null,
  on: { noop() {} },
  stopping: () => new Promise<void>(() => {}),
})

test('a single node founds a cluster and gets a lease', async () => {
  await using cluster = new TestCluster()
  const { cluster: own } = await cluster.start('a')
  expect([own.member, own.facts.memberByName('a')?.status]).toEqual([1, 'up'])
  await cluster.until(() => own.mayAct)
})

test('three nodes are members of one view', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'])
  await cluster.until(() => nodes.every(({ cluster: own }) => own.facts.memberCount === 3 && own.mayAct))
  const views = nodes.map(({ cluster: own }) =>
    [...own.facts.members()].map(({ name, number }) => `${name} ${number}`),
  )
  expect(views[1]).toEqual(views[0])
  expect(views[2]).toEqual(views[0])
})

test('asks a remote root by name', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await cluster.startAll(['a', 'b'])
  await cluster.until(() => a!.cluster.mayAct && b!.cluster.mayAct)
  const ref = await cluster.through(a!.node.spawn(counter, 'clicks', 5))
  await cluster.until(() => b!.cluster.knows('clicks'))
  const remote = b!.node.find('clicks')
  remote?.tell('add', 2)
  expect(await cluster.through(remote!.ask('count'))).toBe(7)
  expect(await cluster.through(ref.ask('count'))).toBe(7)
})

test('a killed node is removed within a second and a half, and its root answers elsewhere', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'], { load: [counterFile] })
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct))
  const [a, b] = nodes
  const ref = await cluster.through(a!.node.spawn(fileCounter, { name: 'clicks', place: { node: 'c' } }))
  ref.tell('increment', 2)
  expect(await cluster.through(ref.ask('value'))).toBe(2)
  const killedMs = cluster.clock.now()
  cluster.kill('c')
  await cluster.until(() => [a, b].every((one) => one!.cluster.facts.memberCount === 2))
  expect(cluster.clock.now() - killedMs).toBeLessThanOrEqual(1_500)
  expect(await cluster.through(b!.node.find('clicks')!.ask('value'))).toBe(0)
  expect(cluster.clock.now() - killedMs).toBeLessThanOrEqual(2_500)
})

test('notifies a watcher once of a node loss', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'], { load: [counterFile] })
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct))
  const [a] = nodes
  const place = { node: 'c' }
  const ref = await cluster.through(a!.node.spawn(fileCounter, { name: 'clicks', place, onNodeLoss: 'stop' }))
  const exits: string[] = []
  ref.watch(({ cause }) => exits.push(cause))
  await cluster.advance(50)
  cluster.kill('c')
  await cluster.advance(10_000)
  expect(exits).toEqual(['node-lost'])
})

test('a frozen node detects its removal on resuming, runs nothing stale, and rejoins', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'], { load: [counterFile] })
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct))
  const [a, b, c] = nodes
  const before = c!.cluster.member
  const ref = await cluster.through(a!.node.spawn(fileCounter, { name: 'clicks', place: { node: 'c' } }))
  cluster.freeze('c')
  const frozenMs = cluster.clock.now()
  await cluster.until(() => [a, b].every((one) => one!.cluster.facts.memberCount === 2))
  expect(cluster.clock.now() - frozenMs).toBeLessThanOrEqual(3_700)
  ref.tell('increment', 1)
  expect(await cluster.through(b!.node.find('clicks')!.ask('value'))).toBe(1)
  expect(c!.cluster.mayAct).toBe(false)
  cluster.thaw('c')
  await cluster.until(() => a!.cluster.facts.memberCount === 3)
  await cluster.until(() => c!.cluster.mayAct)
  expect(c!.cluster.member).toBeGreaterThan(before)
  expect(await cluster.through(c!.node.find('clicks')!.ask('value'))).toBe(1)
  // The other members keep their numbers.
  const anew = await cluster.through(a!.node.spawn(fileCounter, { name: 'anew', place: { node: 'c' } }))
  expect(await cluster.through(anew.ask('value'))).toBe(0)
})

test('keeps the name and retries when a takeover fails', async () => {
  await using cluster = new TestCluster()
  const load = [new URL('./fixtures/gated-start.ts', import.meta.url).pathname]
  const nodes = await cluster.startAll(['a', 'b', 'c'], { load })
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct))
  const [a, , c] = nodes
  await cluster.through(c!.node.spawn(choosy, 'fussy'))
  mood.isReady = false
  cluster.kill('c')
  await cluster.until(() => a!.cluster.facts.home('fussy')?.isSettled === false)
  await cluster.advance(3_000)
  expect(a!.cluster.facts.home('fussy')).toBeDefined()

  mood.isReady = true
  await cluster.until(() => a!.cluster.facts.home('fussy')?.isSettled === true)
  expect(await cluster.through(a!.node.find('fussy')!.ask('isHere'))).toBe(true)
})

test('fails over again if the new owner is shutting down', async () => {
  await using cluster = new TestCluster()
  const [a] = await cluster.startAll(['a', 'e'])
  const [b] = await cluster.startAll(['b', 'c'], { load: [counterFile] })
  await cluster.until(() => cluster.running.every(({ cluster: own }) => own.mayAct))
  await cluster.through(b!.node.spawn(fileCounter, { name: 'clicks', place: { node: 'c' } }))
  await cluster.through(b!.node.spawn(lingering))
  const stopped = b!.node.stop()
  cluster.kill('c')
  await cluster.through(stopped)
  expect(a!.cluster.facts.home('clicks')).toBeDefined()

  await cluster.start('d', { load: [counterFile] })
  await cluster.until(() => a!.cluster.facts.home('clicks')?.isSettled === true)
  const ref = a!.node.find('clicks')
  expect(await cluster.through(ref!.ask('value'))).toBe(0)
})
