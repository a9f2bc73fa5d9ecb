// Cached queries and reads in a simulated embedded cluster.
import { expect, onTestFinished, test, vi } from 'vitest'
import { defineActor, defineApp } from 'troupe'
import { liveHubOf } from '../../../../../node/features/live-views/live-hub.ts'
import { LiveServer } from '../../../../../node/features/live-views/live-server.ts'
import { FollowedTypes } from '../../../../../node/features/queries/cache/change-follower.ts'
import { IndexReader } from '../../../../../node/features/queries/indexes/index-reader.ts'
import { ResultCache } from '../../../../../node/features/queries/cache/result-cache.ts'
import { TestCluster } from '../../../../../scenarios/testing/test-cluster.ts'
import { CardModel, clientOf, keys } from './card-model.ts'
import { app, card, meter } from './cards-app.ts'

const options = { apps: [app] }
const stateOf = (rank) => ({ rank, tags: [`t${rank}`], text: 't' })

async function start(type = 'card', mirrors = 1, journal = 'disk') {
  const cluster = new TestCluster({ journal })
  onTestFinished(() => (vi.restoreAllMocks(), cluster[Symbol.asyncDispose]()))
  const nodes = await cluster.startAll(['a', 'b', 'c'], { ...options, mirrors })
  await cluster.advance(3_000)
  const model = new CardModel(type, 1)
  const clients = (some = cluster.running) => some.map(({ node }) => clientOf(node))
  for (const [rank, key] of keys.entries())
    await cluster.through(model.set(clients()[0], key, { ...stateOf(rank), tags: [] }))
  const ownerOf = (key) =>
    nodes.find((one) => one.cluster.member === one.cluster.facts.shardOf(`card/${key}`).owner)
  return { cluster, nodes, model, clients, ownerOf }
}

async function runThroughFaults(type, journal = 'disk') {
  const { cluster, model, clients } = await start(type, 1, journal)
  const run = (steps) => cluster.through(model.run(clients(), steps), 600_000)
  await run(15)
  await cluster.start('d', options)
  await run(5)
  for (const name of ['a', 'b']) {
    await cluster.advance(5_000)
    await run(3)
    cluster.kill(name)
    await cluster.through(model.check(clients()))
    await cluster.start(name, options)
    await run(5)
  }
}

test.each([
  ['card', 'disk'],
  ['logged', 'disk'],
  ['card', 'memory'],
])('"%s" on %s agrees with a map through erasures, shard moves and failovers', async (type, journal) => {
  await expect(runThroughFaults(type, journal)).resolves.toBeUndefined()
})

test.each([
  ['dropDependents', ResultCache],
  ['dropMatching', ResultCache],
  ['resetAll', FollowedTypes],
])('the model notices if %s does nothing', async (method, { prototype }) => {
  vi.spyOn(prototype, method).mockImplementation(() => {})
  await expect(runThroughFaults('card')).rejects.toMatchObject({ name: 'AssertionError' })
})

test('repeated queries share one call to each owner, also beside writes that do not affect them', async () => {
  const {
    cluster,
    nodes: [{ node }],
  } = await start()
  const readAll = () =>
    cluster.through(
      Promise.all([1, 2, 3, 4].map((rank) => node.query(card, { where: { rank }, count: true }))),
    )
  await readAll().then(readAll)
  await cluster.through(node.entity(card, 'h').ask('set', stateOf(9)))
  const [reads, calls] = [vi.spyOn(IndexReader.prototype, 'read'), vi.spyOn(node.cluster.calls, 'send')]
  await readAll()
  expect([reads.mock.calls.length, calls.mock.calls.length]).toEqual([0, 2])
})

test('a query by key does not wait for another node, even if that is the leader', async () => {
  const { cluster, nodes, ownerOf } = await start()
  const elsewhere = [...keys, 'unused1', 'unused2'].filter((key) => ownerOf(key).name !== 'a')
  await cluster.advance(100)
  cluster.freeze('a')
  const { rows } = await cluster.through(nodes[1].node.query(card, { keys: elsewhere }), 10)
  expect(rows.map(({ key }) => key)).toEqual(elsewhere.filter((key) => keys.includes(key)))
})

test('a node that was paused past its lease does not answer from its cache', async () => {
  const {
    cluster,
    nodes: [a, b],
    model,
    clients,
  } = await start()
  for (const _ of [1, 2]) await cluster.through(model.check(clients()))
  cluster.freeze('b')
  await cluster.advance(10_000)
  for (const key of keys)
    await cluster.through(model.set(clientOf(a.node), key, { ...stateOf(9), tags: ['x'] }))
  cluster.thaw('b')
  await expect(cluster.through(model.check([clientOf(b.node)]))).resolves.toBeUndefined()
})

test('an owner that has handed a shard off without hearing of the result does not answer a get', async () => {
  const {
    cluster,
    nodes: [a],
    ownerOf,
  } = await start('card', 0)
  const key = keys.map((one) => `new-${one}`).find((one) => ownerOf(one) !== a)
  const old = ownerOf(key)
  // A node with a route to the old owner would wait for it before it writes.
  await cluster.through(old.node.entity(card, key).ask('set', stateOf(1)))
  const others = cluster.running.filter((one) => one !== old)
  const { shard } = a.cluster.facts.shardOf(`card/${key}`)
  const { proposals } = old.cluster.councilClient
  const propose = proposals.propose.bind(proposals)
  let heal
  vi.spyOn(proposals, 'propose').mockImplementation((command, ...rest) => {
    if (command.type === 'shed' && command.shards.some((mark) => mark.shard === shard))
      heal ??= cluster.network.partition({
        from: others.map(({ name }) => cluster.peerOf(name)),
        to: [cluster.peerOf(old.name)],
        flavour: 'drop',
        isOneWay: true,
      })
    return propose(command, ...rest)
  })
  await cluster.through(a.cluster.drain(old.cluster.member))
  await cluster.until(
    () => heal !== undefined && others.every((one) => one.cluster.facts.shards()[shard].from === 0),
  )
  await cluster.through(others[1].node.entity(card, key).ask('set', stateOf(99)))
  expect([old.cluster.mayAct, old.cluster.facts.shards()[shard].from]).toEqual([true, old.cluster.member])
  const reading = old.node.apps.call('card ranks', { type: 'card', keys: [key] })
  await cluster.advance(10)
  heal()
  expect(await cluster.through(reading)).toEqual([99])
})

test('a query by key ignores another entity that cannot be indexed, and a cached list does not', async () => {
  // An entity would undo a change that it cannot index. A durable actor stores its event.
  const label = defineActor('label', {
    state: () => ({ text: '' }),
    index: ({ text }) => ({ length: text.length }),
    events: { set: (state, text) => void (state.text = text) },
    on: { set: (self, text) => self.persist('set', text) },
  })
  await using cluster = new TestCluster({ journal: 'disk' })
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], {
    apps: [defineApp({ name: 'labels', entities: [label] })],
  })
  await cluster.advance(3_000)
  const set = (key, text) => cluster.through(node.entity(label, key).ask('set', text))
  for (const key of keys) await set(key, key)
  const query = (given) => cluster.through(node.query(label, { ...given, allowIncomplete: false }))
  for (const _ of [1, 2]) for (const limit of [1, 2, 3]) await query({ limit })
  await set('h', null)
  expect((await query({ keys: keys.slice(0, 7) })).rows).toHaveLength(7)
  await expect(query({ keys: ['h'] })).rejects.toMatchObject({ code: 'index-incomplete' })
  await expect(query({ limit: 1 })).rejects.toMatchObject({ code: 'index-incomplete' })
})

test('containsAny matches each entity once, and follows writes', async () => {
  const {
    cluster,
    nodes: [{ node }],
  } = await start()
  const find = async (containsAny) =>
    (await cluster.through(node.query(card, { where: { tags: { containsAny } }, orderBy: 'rank' }))).rows.map(
      ({ key }) => key,
    )
  await cluster.through(node.entity(card, 'a').ask('set', { ...stateOf(5), tags: ['t1', 't2'] }))
  expect([await find([]), await find(['t2']), await find(['t1', 't2'])]).toEqual([[], ['a'], ['a']])
  await cluster.through(node.entity(card, 'b').ask('set', stateOf(2)))
  expect(await find(['t1', 't2'])).toEqual(['b', 'a'])
})

test('writes to a type that nobody watches answer no poll', async () => {
  const {
    cluster,
    nodes: [{ node }],
  } = await start()
  const [cards, meters] = [vi.fn<() => void>(), vi.fn<() => void>()]
  const writeMeters = async () => {
    for (const key of keys) await cluster.through(node.entity(meter, key).ask('add'))
    await cluster.advance(20)
  }
  liveHubOf(node).listenToEntity('card/a', cards)
  await cluster.advance(100)
  const served = vi.spyOn(LiveServer.prototype, 'serve')
  await writeMeters()
  expect(served).not.toHaveBeenCalled()
  liveHubOf(node).listenToEntity('meter/a', meters)
  await cluster.advance(20)
  meters.mockClear()
  await writeMeters()
  expect(meters).toHaveBeenCalled()
})
