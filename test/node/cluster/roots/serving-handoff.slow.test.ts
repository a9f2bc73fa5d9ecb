// A moving shard keeps serving, and a stop with a deadline lets running work finish.
import { defineApp, workflowResult } from 'troupe'
import { expect, test } from 'vitest'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank, stores } from '../membership/bank.ts'
import { order, poster, shop } from './print-shop.ts'

const load = [new URL('print-shop.ts', import.meta.url).pathname]
const keys = (count, prefix = 'k') => Array.from({ length: count }, (_, index) => `${prefix}${index}`)
const isSettled = (node) => node.cluster.facts.shards().every(({ from, target }) => from === 0 && !target)

async function start(cluster, names, threads = 0) {
  shop.wait = (ms) => pause(cluster.clock, ms)
  const nodes = (await cluster.startAll(names, { load, threads })).map(({ node }) => node)
  for (const node of nodes) node.stopTimeoutMs = 25_000
  await cluster.advance(1_000)
  return nodes
}

const askAll = (node, some, message, payload, timeoutMs) =>
  Promise.all(some.map((key) => node.entity(poster, key).ask(message, payload, { timeoutMs })))

test.each([
  ['embedded', 0],
  ['postgres', 2],
])(
  '%s, %d workers: idle entities answer while their shards wait for slow handlers',
  async (store, threads) => {
    await using cluster = new Bank(store)
    const [a] = await start(cluster, ['a'], threads)
    const rendered = askAll(a, keys(60), 'render', 15_000, 20_000)
    await cluster.advance(500)
    const [b] = await start(cluster, ['b'], threads)
    expect(isSettled(a)).toBe(false)
    for (const node of [a, b]) await cluster.through(askAll(node, keys(80, 'idle'), 'mark', node.name, 500))
    expect(new Set(await cluster.through(rendered))).toEqual(new Set(['a']))
    await cluster.until(() => isSettled(a), 1_000)
    expect(await cluster.through(askAll(b, keys(80, 'idle'), 'marks'))).toEqual(
      keys(80).map(() => ['a', 'b']),
    )
  },
)

test('a shard moves although its entity is never idle', async () => {
  await using cluster = new Bank()
  const [a] = await start(cluster, ['a'])
  const rendered = Promise.all(keys(40).map(() => askAll(a, keys(8), 'render', 1_000, 60_000)))
  await start(cluster, ['b'])
  await cluster.until(() => isSettled(a), 20_000)
  expect((await cluster.through(rendered)).at(-1)).toContain('b')
})

test.each(stores)('%s: a stop and a new node fail no handler and repeat no step', async (store) => {
  await using cluster = new Bank(store)
  const [a] = await start(cluster, ['a', 'b', 'c'], 1)
  shop.steps = []
  await cluster.through(Promise.all(keys(12).map((key) => a.entity(order, key).ask('start', key))))
  const rendered = askAll(a, keys(12), 'render', 15_000, 20_000)
  await cluster.advance(500)
  await cluster.through(cluster.stop('c'), 17_000)
  expect(await cluster.through(rendered)).toContain('c')
  await start(cluster, ['d'], 1)
  await cluster.advance(40_000)
  expect(shop.steps.toSorted()).toEqual(
    keys(12)
      .flatMap((key) => keys(4, `${key} `))
      .toSorted(),
  )
  expect(
    await cluster.through(Promise.all(keys(12).map((key) => workflowResult(a.entity(order, key))))),
  ).toEqual(keys(12))
  await cluster.through(cluster.stop('d'), 1_000)
})

test('the last node finishes its running step, starts no other, and names what the deadline cuts', async () => {
  await using cluster = new Bank()
  const [a] = await start(cluster, ['a'])
  shop.steps = []
  await cluster.through(a.entity(order, 'k').ask('start', 'k'))
  const finished = askAll(a, ['quick'], 'render', 15_000, 60_000)
  a.entity(poster, 'endless').tell('render', 600_000)
  await cluster.advance(500)
  await cluster.through(cluster.stop('a'), 25_000)
  expect([await finished, shop.steps]).toEqual([['a'], ['k 0']])
  expect(a.runtime.host.events.recent().map(({ detail }) => detail?.message)).toContain(
    'The stop timeout of 25000 ms interrupts poster/endless (render)',
  )
  await start(cluster, ['a'])
  await cluster.advance(35_000)
  expect(shop.steps).toEqual(keys(4, 'k '))
})

test('a sick node lets its running steps finish', async () => {
  await using cluster = new Bank()
  const [a, , c] = await start(cluster, ['a', 'b', 'c'])
  await cluster.advance(10_000)
  await cluster.pause('c', 1_500)
  shop.steps = []
  await cluster.through(Promise.all(keys(12).map((key) => a.entity(order, key).ask('start', key))))
  await cluster.advance(1_000)
  await cluster.pause('c', 1_500)
  await cluster.advance(12_000)
  expect([c.cluster.health.status, isSettled(a)]).toEqual(['draining', true])
  expect(shop.steps.toSorted()).toEqual(
    keys(12)
      .flatMap((key) => keys(2, `${key} `))
      .toSorted(),
  )
})

test("the deadline also limits the apps' stop hooks, and each of them is called", async () => {
  await using cluster = new Bank()
  const called = []
  const apps = keys(3).map((name) => defineApp({ name, stop: () => new Promise(() => called.push(name)) }))
  const { node } = await cluster.start('a', { apps })
  node.stopTimeoutMs = 10_000
  await cluster.through(cluster.stop('a'), 10_000)
  expect(called).toEqual(['k2', 'k1', 'k0'])
})

const seeds = keys(Number(process.env.TEST_RUNS ?? 2), '').map(Number)

test.each(stores.flatMap((store) => seeds.map((seed) => [store, seed])))(
  "%s, seed %d: handovers keep each sender's order and every acknowledged write",
  async (store, seed) => {
    await using cluster = new Bank(store, seed)
    const random = seededRandom(seed)
    const kills = seed % 2 === 1
    const senders = (await start(cluster, ['a', 'b', 'c'], random.integer(2))).slice(0, 2)
    const sent = []
    const state = { isOver: false }
    const sending = senders.map(async (node) => {
      for (let number = 0; !state.isOver; number++) {
        const one = { key: `k${random.integer(16)}`, mark: [node.name, number] }
        const ref = node.entity(poster, one.key)
        if (random.integer(20) === 0) ref.tell('render', random.integer(600))
        sent.push(
          ref.ask('mark', one.mark).then(
            () => one,
            (fault) => ({ ...one, code: fault.code }),
          ),
        )
        await pause(cluster.clock, random.integer(20))
      }
    })
    await cluster.advance(500)
    await cluster.start('d', { load })
    await cluster.advance(random.integer(300))
    if (kills) cluster.kill(random.integer(2) === 0 ? 'c' : 'd')
    else await cluster.through(cluster.stop('c'))
    await start(cluster, ['e'])
    state.isOver = true
    await cluster.through(Promise.all(sending))
    const results = await cluster.through(Promise.all(sent))
    if (!kills) expect(results.filter(({ code }) => code)).toEqual([])
    for (const key of keys(16)) {
      const [marks] = await cluster.through(askAll(senders[0], [key], 'marks'))
      const acknowledged = results.filter((one) => one.key === key && !one.code)
      expect(marks).toEqual(expect.arrayContaining(acknowledged.map(({ mark }) => mark)))
      for (const { name } of senders) {
        const numbers = marks.filter(([by]) => by === name).map(([, number]) => number)
        expect(numbers).toEqual([...new Set(numbers)].toSorted((x, y) => x - y))
      }
    }
  },
)

test.each([0, 15, 30, 45, 60])(
  'no mailbox is lost if the recipient drains %d ms into a handoff',
  async (ms) => {
    await using cluster = new Bank('postgres')
    const [a] = await start(cluster, ['a'])
    cluster.database.commitMs = 20
    const rendered = Promise.all(keys(60).map(() => askAll(a, keys(8), 'render', 50, 60_000)))
    const starting = cluster.begin('b', { load })
    while (isSettled(a)) await cluster.advance(5)
    await cluster.advance(ms)
    await cluster.through(Promise.all([a.cluster.drain(2), starting]))
    expect(await cluster.through(rendered)).toHaveLength(60)
  },
)
