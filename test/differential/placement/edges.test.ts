// What the table of programs cannot show: untrusted nodes, stored data and changed code.
import { expect, test } from 'vitest'
import { defineActor, defineApp, defineSupervisor, topic } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { BodyCodec } from '../../../node/journal/commit-codec.ts'
import { LocalRef } from '../../../runtime/messaging/ref.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { cart, entity, eventEntity, parent, worker } from './app.ts'
import { load } from './run.ts'

function warningsOf(node) {
  const warnings = []
  node.runtime.host.events.follow(
    ({ kind, detail }) => kind === 'log' && detail.level === 'warn' && warnings.push(detail.message),
  )
  return warnings
}

test("an untrusted node's payloads are parsed, and it ends no subscription of others", async () => {
  await using cluster = new TestCluster()
  const a = await cluster.start('a', { load })
  const { node } = await cluster.start('laptop', { load, kind: 'local' })
  const ref = node.entity(entity, 'one')
  const payment = { amount: 1 }
  for (const pay of [
    () => ref.ask('pay', payment),
    () => ref.ask('pay', payment, { idempotencyKey: 'key' }),
    () => ref.ask('relay', { to: node.entity(entity, 'other'), payment }),
    () => node.transact([ref], (one) => one.ask('pay', payment)),
  ])
    expect(await cluster.through(pay())).toEqual({ amount: 100 })
  await cluster.through(ref.ask('subscribe', 'news'))
  await cluster.advance(3_000)
  await topic('news').unsubscribe(node, ref)
  await cluster.advance(3_000)
  expect(await cluster.through(topic('news').publish(a.node, 1))).toBe(1)
})

test('entities stay subscribed while every node is replaced, and can then unsubscribe', async () => {
  await using cluster = new TestCluster()
  await cluster.startAll(['a', 'b', 'c'], { load })
  const askAll = (...message) =>
    cluster.through(
      Promise.all(
        Array.from({ length: 30 }, (_, key) =>
          cluster.running[0].node.entity(entity, `e${key}`).ask(...message),
        ),
      ),
    )
  await askAll('subscribe', 'news')
  const changes = [
    () => cluster.start('d', { load }),
    () => cluster.through(cluster.stop('a')),
    () => cluster.start('a', { load }),
    () => cluster.kill('b'),
    () => cluster.start('b', { load }),
    () => cluster.through(cluster.stop('c')),
    () => askAll('unsubscribe', 'news'),
  ]
  for (const [index, change] of changes.entries()) {
    await change()
    await cluster.advance(8_000)
    await cluster.through(topic('news').publish(cluster.running.at(-1).node, index))
    await cluster.advance(200)
  }
  expect(new Set((await askAll('log')).map(String))).toEqual(new Set(['0,1,2,3,4,5']))
})

test('a stored Set with two refs to one path does not disturb the shared objects after it', async () => {
  await using node = await startTestNode()
  const refs = new Set([1, 2].map(() => new LocalRef(node.runtime.host, undefined, 'member')))
  const job = { id: 1 }
  const codec = new BodyCodec((path) => node.lookup(path))
  const body = codec.encode({ state: { version: 1, data: { refs, jobs: [job, job, { id: 2 }] } } }, 'store')
  const { data } = codec.decode(body).state
  expect([data.refs.size, data.jobs]).toEqual([1, [job, job, { id: 2 }]])
  expect(data.jobs[0]).toBe(data.jobs[1])
})

test("a node whose supervisor lists other children refuses the tree, and starts its own after the old node's stop", async () => {
  await using cluster = new TestCluster()
  const [old, newer] = [['x'], ['x', 'y']].map((names) =>
    defineSupervisor('shop', { children: names.map((name) => ({ name, actor: worker })) }),
  )
  const withShop = (shop) => ({
    apps: [defineApp({ name: 'shop', actors: [shop, worker] })],
  })
  const [a] = await cluster.startAll(['a', 'b'], withShop(newer))
  const c = await cluster.start('c', withShop(old))
  const root = await cluster.through(c.node.spawn(old, 'shop'))
  await expect(cluster.through(a.node.move(root, { node: 'a' }))).rejects.toMatchObject({
    code: 'definition-differs',
  })
  await cluster.through(cluster.stop('c'))
  expect(await cluster.through(a.node.lookup('shop/y').ask('count', undefined, { retry: true }))).toBe(1)
})

test('strict mode names what keeps a tree from moving', async () => {
  const [hidden, pinned] = [
    defineActor('hidden', { on: {} }),
    defineActor('pinned', { moves: false, state: () => String, on: {} }),
  ]
  const shop = defineSupervisor('shop', {
    children: [
      { name: 'a', actor: hidden },
      { name: 'b', actor: worker, args: [String] },
      { name: 'c', actor: pinned },
    ],
  })
  await using node = await startTestNode({
    apps: [defineApp({ name: 'shop', actors: [shop, worker] })],
  })
  const warnings = warningsOf(node)
  await node.spawn(shop)
  expect(warnings).toEqual([
    expect.stringContaining('exports its child "hidden"'),
    expect.stringContaining('args[0] of "worker" is a function'),
  ])
})

test("a projection with one node's checkpoint is not rebuilt by a default", async () => {
  await using cluster = new TestCluster()
  const { node } = await cluster.start('a', { load })
  const spec = { name: 'marks', definition: eventEntity, state: () => ({}), on: {} }
  await cluster.through(node.project({ ...spec, scope: 'node' }).then((projection) => projection.stop()))
  await expect(cluster.through(node.project(spec))).rejects.toMatchObject({ code: 'projection-invalid' })
})

test('placed children keep their state and their supervisor when their node shuts down', async () => {
  await using cluster = new TestCluster()
  const [a] = await cluster.startAll(['a', 'b', 'c'], { load })
  const supervisor = await cluster.through(a.node.spawn(parent, { name: 'top', place: { node: 'a' } }))
  const children = []
  while (children.length < 9)
    children.push(await cluster.through(supervisor.ask('start', { place: 'anywhere' })))
  const counts = () => cluster.through(Promise.all(children.map((child) => child.ask('count'))))
  await counts()
  await cluster.through(cluster.stop('b'))
  await cluster.advance(10_000)
  expect(await counts()).toEqual(children.map(() => 2))
})

test('a running cluster projection gets the events of short-lived entities, and a later one is truncated', async () => {
  await using cluster = new TestCluster()
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], { load })
  const spec = { definition: cart, state: () => ({ count: 0 }), on: { sold: (state) => void state.count++ } }
  const outcomeOf = async (projection) => {
    await cluster.through(projection.reached())
    return [projection.state.count, projection.truncated]
  }
  const running = await cluster.through(node.project({ name: 'running', ...spec }))
  expect(await outcomeOf(running)).toEqual([0, false])
  for (let key = 0; key < 100; key++)
    for (const message of ['sell', 'sell', 'close'])
      await cluster.through(node.entity(cart, `c${key}`).ask(message))
  expect(await outcomeOf(running)).toEqual([200, false])
  expect(await outcomeOf(await cluster.through(node.project({ name: 'later', ...spec })))).toEqual([0, true])
})
