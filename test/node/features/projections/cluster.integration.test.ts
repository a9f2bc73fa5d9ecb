// Cluster-wide events, projections and timers through the loss of nodes.
import { expect, test } from 'vitest'
import { startTestNode } from '../../../../scenarios/testing/index.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { logbook } from './logbook.ts'

const load = [`${import.meta.dirname}/logbook.ts`]
const keys = Array.from({ length: 12 }, (_, index) => `k${index}`)
const spec = {
  name: 'items',
  scope: 'cluster' as const,
  state: () => ({}),
  on: { added: (state, { actor, payload }) => void (state[actor] ??= []).push(payload) },
}

async function start(cluster: TestCluster, mirrors = 1) {
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], { load, mirrors })
  node.entities(logbook)
  await cluster.advance(5_000)
  const askAll = (name, payload?) =>
    Promise.all(keys.map((key) => node.entity(logbook, key).ask(name, payload).catch(String)))
  return { node, askAll }
}

test.each(['kill', 'isolate', 'stop'])(
  'a projection equals the entities after a node is lost by %s',
  async (loss) => {
    await using cluster = new TestCluster({ journal: 'disk' })
    const { node, askAll } = await start(cluster)
    const projection = await cluster.through(node.project(spec))
    await cluster.through(askAll('add', 1))
    const inFlight = askAll('add', 2)
    await cluster.advance(1)
    if (loss === 'stop') await cluster.through(cluster.node('c').node.stop())
    const heal = loss === 'isolate' ? cluster.cutOff(['c']) : undefined
    if (heal === undefined) cluster.kill('c')
    await cluster.through(inFlight)
    await cluster.advance(15_000)
    await cluster.through(askAll('add', 3))
    if (heal === undefined) await cluster.start('c', { load })
    else heal()
    await cluster.advance(15_000)
    await cluster.through(askAll('add', 4))
    const items = await cluster.through(askAll('items'))
    for (const list of items) expect(list).toEqual(expect.arrayContaining([1, 3, 4]))
    const rebuilt = await cluster.through(cluster.node('b').node.project(spec))
    for (const model of [projection, rebuilt]) {
      await cluster.through(model.reached())
      expect(keys.map((key) => model.state[`logbook/${key}`])).toEqual(items)
    }
  },
)

test('timers fire on a node that never registered the entity type', async () => {
  await using cluster = new TestCluster()
  const { node, askAll } = await start(cluster)
  await cluster.through(askAll('addLater', 10_000))
  cluster.kill('c')
  await cluster.advance(20_000)
  const events = await cluster.through(Array.fromAsync(node.events({ scope: 'cluster' })))
  expect(events.map(({ actor }) => actor).toSorted()).toEqual(keys.map((key) => `logbook/${key}`).toSorted())
})

test('a failed projection resumes in the middle of a record', async () => {
  await using node = await startTestNode()
  await node.entity(logbook, 'a').ask('add', 1)
  await node.entity(logbook, 'a').ask('addAll', [2, 3, 4])
  const added = (state, event) => {
    spec.on.added(state, event)
    if (event.payload === 3) throw new Error('bug')
  }
  for (let attempt = 0; attempt < 2; attempt++) {
    const broken = await node.project({ ...spec, on: { added } })
    await expect(broken.reached()).rejects.toMatchObject({ code: 'projection-failed' })
    expect(broken.state).toEqual({ 'logbook/a': [1, 2] })
  }
  const fixed = await node.project(spec)
  await fixed.reached()
  expect(fixed.state).toEqual({ 'logbook/a': [1, 2, 3, 4] })
  expect(() => node.events({ scope: 'cluster', from: 2 })).toThrow('has no position')
})

test('a filter accepts the path of an entity with a Unicode key', async () => {
  await using node = await startTestNode()
  const ref = node.entity(logbook, 'josé')
  await ref.ask('add', 1)
  await node.entity(logbook, 'other').ask('add', 2)
  expect(await Array.fromAsync(node.events({ scope: 'cluster', actor: ref.path }))).toMatchObject([
    { payload: 1 },
  ])
})

test('a stream fails while the only copy of some events is down', async () => {
  await using cluster = new TestCluster()
  const { node, askAll } = await start(cluster, 0)
  await cluster.through(askAll('add', 1))
  cluster.kill('c')
  const read = () => cluster.through(Array.fromAsync(node.events({ scope: 'cluster' })))
  await expect(read()).rejects.toMatchObject({ code: 'events-unavailable' })
  await cluster.start('c', { load, mirrors: 0 })
  expect(await read()).toHaveLength(keys.length)
})
