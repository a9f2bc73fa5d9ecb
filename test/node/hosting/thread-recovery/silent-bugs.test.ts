// Handlers and steps that loop or hang, on simulated threads.
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { defineActor } from 'troupe'
import { expect, onTestFinished, test } from 'vitest'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { outside, plan, shipping } from './plans-app.ts'

async function open(cluster) {
  const { node, threads } = await cluster.start('a', {
    load: [new URL('plans-app.ts', import.meta.url).href],
    threads: 1,
  })
  Object.assign(outside, { block: (host) => threads.block(host), waiting: [], isFixed: false })
  // Commands are imported on first use, which takes real time.
  await node.apps.describe('stuck ls')
  await import('../../../../node/commands/command-server.ts')
  const realTime = async (work) => {
    const outcome = { isOver: false }
    void work.finally(() => (outcome.isOver = true))
    while (!outcome.isOver) await cluster.advance(1).then(() => new Promise(setImmediate))
    return await work
  }
  return {
    node,
    ask: (key, name, payload, type = plan) =>
      cluster.through(node.entity(type, key).ask(name, payload, { retry: true })),
    call: (name, input = {}) => realTime(node.apps.call(name, input)),
  }
}

test.each(['timers', 'messages'])(
  'looping %s cost the healthy entities one thread, and delay no work for good',
  async (kind) => {
    await using cluster = new TestCluster()
    const { node, ask, call } = await open(cluster)
    const keys = Array.from({ length: 12 }, (_, n) => `k${n}`)
    const start = (key, how) =>
      kind === 'timers' ? ask(key, 'begin', how) : ask(`${how} sender`, 'order', [key, how])
    const counts = () => Array.fromAsync(keys, (key) => ask(key, 'count'))
    for (const key of keys) await start(key, 'loop')
    for (const key of keys) await start(key, 'fine')
    await cluster.advance(5_000)
    expect(
      (await call('stuck ls')).items.filter(({ payload }) => payload === 'loop').length,
    ).toBeGreaterThanOrEqual(12)
    await cluster.advance(150_000)
    expect([await counts(), node.coordinator.workerPool.replaced]).toEqual([keys.map(() => 1), 1])
    expect((await call('stuck ls')).items).toMatchObject(
      keys.map(() => ({ code: 'thread-stalled', message: 'renew' })),
    )

    expect(await call('stuck discard', { path: 'plan/k0' })).toMatchObject({ count: 1 })
    outside.isFixed = true
    await call('stuck retry')
    await cluster.advance(30_000)
    expect([await counts(), (await call('stuck ls')).total]).toEqual([
      keys.map((_, n) => (n === 0 ? 1 : 2)),
      0,
    ])
    expect(node.coordinator.workerPool.serving).toHaveLength(1)
  },
)

test.each([
  ['retry', 1],
  ['discard', 0],
])('a hung handler is listed until "stuck %s" names it', async (action, renewals) => {
  await using cluster = new TestCluster()
  const { node, ask, call } = await open(cluster)
  const lines = []
  node.runtime.host.events.follow(({ kind, detail }) => kind === 'log' && lines.push(detail.message))
  await ask('a', 'begin', 'hang')
  await cluster.advance(25_000)
  expect((await call('stuck ls')).hung).toBeUndefined()
  await cluster.advance(100_000)
  expect(await call(`stuck ${action}`, { path: 'plan' })).toMatchObject({ count: 0 })
  const { hung } = await call('stuck ls')
  expect([hung, lines]).toMatchObject([
    [{ path: 'plan/a', name: 'renew' }],
    [expect.stringContaining('has not ended')],
  ])
  outside.isFixed = true
  expect(await call(`stuck ${action}`, { id: hung[0].id })).toMatchObject({ count: 1 })
  await cluster.advance(5_000)
  // The abandoned code goes on, and must change nothing.
  outside.waiting.pop()()
  expect([await ask('a', 'count'), await call('stuck ls')]).toEqual([renewals, { items: [], total: 0 }])
})

test('a hung read-only handler is listed, and ending it refuses its ask', async () => {
  await using cluster = new TestCluster()
  const { node, call } = await open(cluster)
  const reply = node
    .entity(plan, 'a')
    .ask('peek', 'hang', { timeoutMs: 600_000 })
    .catch(({ code }) => code)
  await cluster.advance(40_000)
  const { hung } = await call('stuck ls')
  expect(hung).toMatchObject([{ path: 'plan/a', name: 'peek' }])
  await call('stuck discard', { id: hung[0].id })
  expect([await cluster.through(reply), (await call('stuck ls')).hung]).toEqual([
    'command-cancelled',
    undefined,
  ])
})

const sleeper = defineActor('sleeper', { on: { renew: () => new Promise(() => {}) } })

test.each(
  ['retry', 'discard'].flatMap((action) =>
    ['plain actor', 'entity', 'read-only handler', 'keyed ask', 'timer'].map((kind) => [action, kind]),
  ),
)('"stuck %s" of a hung %s names the operator, and reports no bug', async (action, kind) => {
  await using cluster = new TestCluster()
  const { node, ask, call } = await open(cluster)
  const [said, bugs] = [[], []]
  const onBug = (bug) => bugs.push(bug)
  subscribe('troupe:bug', onBug)
  onTestFinished(() => void unsubscribe('troupe:bug', onBug))
  const ref =
    kind === 'plain actor' ? await cluster.through(node.spawn(sleeper, 'sleeper')) : node.entity(plan, 'a')
  const options = { timeoutMs: 600_000, ...(kind === 'keyed ask' && { idempotencyKey: 'once' }) }
  if (kind === 'timer') await ask('a', 'begin', 'hang')
  else
    ref
      .ask(kind === 'read-only handler' ? 'peek' : 'renew', 'hang', options)
      .catch((fault) => said.push(fault.toJSON()))
  await cluster.advance(40_000)
  await call(`stuck ${action}`, { id: (await call('stuck ls')).hung[0].id })
  await cluster.advance(100)
  said.push(await call('stuck ls'), await call('dead'), await call('why', { actor: ref.path }))
  expect(JSON.stringify(said)).toContain('An operator has ended the hung handler')
  expect(JSON.stringify(said)).not.toMatch(/TypeError|it threw|Fix the code|hung-handler\.ts/)
  expect(bugs).toEqual([])
})

test('a hung step is listed with the queue that it blocks, and ending it frees the queue', async () => {
  await using cluster = new TestCluster()
  const { ask, call } = await open(cluster)
  await ask('first', 'start', 'hang', shipping)
  await ask('second', 'start', 'fine', shipping)
  await cluster.advance(40_000)
  const { hung } = await call('stuck ls', { path: 'slots' })
  expect(hung).toMatchObject([
    { kind: 'step', path: 'shipping/first', name: 'book', queue: expect.stringMatching(/^slots/) },
  ])
  outside.isFixed = true
  await call('stuck retry', { id: hung[0].id })
  await cluster.advance(40_000)
  expect(await ask('second', 'status', undefined, shipping)).toMatchObject({ status: 'completed' })
  expect((await call('stuck ls')).hung).toBeUndefined()
})
