// A member owns shards, and is called, a moment before its node has added the methods that serve them.
import { expect, test, vi } from 'vitest'
import { defineApp, defineEntity } from 'troupe'
import { Cluster } from '../../../node/cluster/cluster.ts'
import { liveHubOf } from '../../../node/features/live-views/live-hub.ts'
import { writerOf } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

const tally = defineEntity('tally', {
  state: () => ({ count: 0 }),
  events: { added: (state, amount: number) => void (state.count += amount) },
  index: ({ count }) => ({ count }),
  on: { add: (self, amount: number) => self.persist('added', amount) },
})
const apps = [defineApp({ name: 'tallies', entities: [tally] })]
const keys = Array.from({ length: 20 }, (_, index) => `k${index}`)

/** Restarts `c`, and holds it once it is up and owns one of the entities. */
async function holdRestart(cluster: TestCluster) {
  const [a] = await cluster.startAll(['a', 'b', 'c'], { apps })
  for (const key of keys) await cluster.through(a.node.entity(tally, key).ask('add', 1))
  await cluster.advance(5_000)
  await cluster.through(cluster.stop('c'))
  const released = Promise.withResolvers<void>()
  const open = Cluster.open.bind(Cluster)
  vi.spyOn(Cluster, 'open').mockImplementationOnce(async (deps) => {
    const opened = await open(deps)
    await released.promise
    return opened
  })
  const started = cluster.begin('c', { apps })
  const { facts } = a.cluster
  const member = () => facts.memberByName('c')?.number
  const ownedKey = () => keys.find((key) => writerOf(facts.shardOf(`tally/${key}`)) === member())
  await cluster.until(() => ownedKey() !== undefined)
  const release = () => (released.resolve(), cluster.through(started))
  return { a, member: member(), key: ownedKey(), release }
}

test('a feed and a query wait for an owner that is still starting', async () => {
  await using cluster = new TestCluster()
  const { a, key, release } = await holdRestart(cluster)
  const stalled = vi.fn<() => void>()
  const feed = liveHubOf(a.node).events({
    entity: { definition: tally, key, path: `tally/${key}` },
    after: 'start',
    names: ['added'],
    signal: new AbortController().signal,
    started: () => {},
    stalled,
  })
  const results = Promise.allSettled([feed.next(), a.node.query(tally, { timeoutMs: 60_000 })])
  await cluster.advance(1_000)
  await release()
  expect(await cluster.through(results)).toMatchObject([
    { value: { value: { event: 'added', payload: 1 } } },
    { value: { rows: { length: keys.length } } },
  ])
  expect(stalled).toHaveBeenCalled()
})

test('a call is an outage while its node starts, and an unknown method is refused afterwards', async () => {
  await using cluster = new TestCluster()
  const { a, member, release } = await holdRestart(cluster)
  const codeOf = (method, input) =>
    cluster.through(a.cluster.calls.send(member, method, input).catch(({ code }) => code))
  expect(await codeOf('absent', null)).toBe('node-lost')
  expect(await codeOf('verb', { act: 'run', id: 1, name: 'status' })).toBe('node-lost')
  await release()
  expect(await codeOf('absent', null)).toBe('call-unknown')
})
