// A release and its rollback fail no ask, although slow handlers run in the shards that need the new handler.
import { expect, test } from 'vitest'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank, stores } from '../membership/bank.ts'
import { bakery } from './bakery.ts'

const names = ['n1', 'n2', 'n3']
const cards = Array.from({ length: 12 }, (_, index) => `card/k${index}`)
const cardShards = new Set(cards.map((path) => shardOf(path)))
const ovens = Array.from({ length: 20_000 }, (_, index) => `oven/k${index}`).filter((path) =>
  cardShards.has(shardOf(path)),
)
const releaseFile = (release) => new URL(`bakery-v${release}.ts`, import.meta.url).pathname
const firstSeed = Number(process.env.TEST_SEED ?? 1)
const seeds = Array.from({ length: Number(process.env.TEST_RUNS ?? 1) }, (_, index) => firstSeed + index)

const cases = stores.flatMap((store) => seeds.map((seed) => [store, seed, 40]))
// With such slow commits, the way to an old node and back takes longer than an ask's default timeout.
cases.push(['postgres', 109, 400])

test.each(cases)('%s, seed %d, commits of up to %d ms', async (store, seed, commitMsMax) => {
  await using cluster = new Bank(store, seed)
  const random = seededRandom(seed)
  bakery.wait = (ms) => pause(cluster.clock, ms)
  cluster.database.commitMs = random.integer(commitMsMax)
  const [serving, failures, stamps] = [new Map(), [], new Map(cards.map((path) => [path, 0]))]
  const state = { doing: 'start', ovens: 0 }
  async function start(name, release) {
    const load = [releaseFile(release)]
    const { node } = await cluster.start(name, { load, threads: 1 })
    node.stopTimeoutMs = 80_000
    serving.set(name, { node, release, asks: [] })
  }
  function ask(path, messageFor, ...rest) {
    const { node, release, asks } = [...serving.values()][random.integer(serving.size)]
    const [sinceMs, { doing }] = [cluster.clock.now(), state]
    const failed = ({ message }) =>
      failures.push(`${doing}, after ${cluster.clock.now() - sinceMs} ms: ${message}`)
    asks.push(
      refAt(node.runtime.host, path)
        .ask(messageFor(release), ...rest)
        .catch(failed),
    )
  }
  for (const name of names) await start(name, 1)
  await cluster.advance(2_000)
  const sending = (async () => {
    for (; state.doing !== 'nothing'; await pause(cluster.clock, 200)) {
      const card = cards[random.integer(cards.length)]
      stamps.set(card, stamps.get(card) + 1)
      ask(card, (release) => (release === 1 ? 'stamp' : 'stampGold'))
      if (random.integer(4) === 0)
        ask(ovens[state.ovens++ % ovens.length], () => 'bake', 8_000, { timeoutMs: 24_000 })
    }
  })()
  for (const release of [2, 1])
    for (const name of names) {
      await cluster.advance(random.integer(3_000))
      state.doing = `replacing ${name} with release ${release}`
      const { asks } = serving.get(name)
      serving.delete(name)
      // A service finishes its requests before it stops its node.
      await cluster.through(Promise.all(asks), 70_000)
      await cluster.through(cluster.stop(name), 80_000)
      await start(name, release)
    }
  state.doing = 'nothing'
  await cluster.through(Promise.all([sending, ...serving.values().flatMap(({ asks }) => asks)]), 70_000)
  expect(failures).toEqual([])
  const { host } = cluster.node('n1').node.runtime
  const next = await cluster.through(Promise.all(cards.map((path) => refAt(host, path).ask('stamp'))))
  expect(next).toEqual(cards.map((path) => stamps.get(path) + 1))
})

test.each(stores)('%s: cluster rollback repeats no step, and stalls no idle entity', async (store) => {
  await using cluster = new Bank(store)
  bakery.wait = (ms) => pause(cluster.clock, ms)
  bakery.steps = []
  const { node } = await cluster.start('old', { load: [releaseFile(1)] })
  const ask = (path, ...rest) => refAt(node.runtime.host, path).ask(...rest)
  await cluster.through(
    Promise.all([ask(cards[0], 'stamp'), ask(ovens[0], 'bake', 0), ask('order/first', 'start')]),
  )
  const next = await cluster.start('next', { load: [releaseFile(3)], threads: 1 })
  next.node.stopTimeoutMs = 25_000
  await cluster.advance(7_000)
  await cluster.through(node.apps.call('cluster upgrade', { watch: 0, yes: true }))
  const orders = Array.from({ length: 60 }, (_, index) => `order/k${index}`)
  await cluster.through(Promise.all(orders.map((path) => ask(path, 'start'))))
  const baked = ovens.slice(0, 24).map((path) => ask(path, 'bake', 6_000, { timeoutMs: 20_000 }))
  const rolledBack = node.apps.call('cluster rollback', {})
  await cluster.advance(3_000)
  await cluster.through(Promise.all(cards.map((path) => ask(path, 'stamp', undefined, { timeoutMs: 1_000 }))))
  await cluster.through(Promise.all(baked))
  expect((await cluster.through(rolledBack)).shards).toMatchObject([{ moved: 256, problem: null }])
  await cluster.advance(10_000)
  expect(bakery.steps).toHaveLength(orders.length + 1)
})

test('a release that hangs does not delay its rollback until the stop timeout', async () => {
  await using cluster = new Bank()
  bakery.wait = () => new Promise(() => undefined)
  const { node } = await cluster.start('old', { load: [releaseFile(1)] })
  const ask = (path, ...rest) => refAt(node.runtime.host, path).ask(...rest)
  await cluster.through(ask(cards[0], 'stamp'))
  const next = await cluster.start('next', { load: [releaseFile(3)] })
  next.node.stopTimeoutMs = 80_000
  await cluster.advance(2_000)
  await cluster.through(node.apps.call('cluster upgrade', { watch: 0, yes: true }))
  const oven = ovens.find((path) => shardOf(path) === Math.min(...cardShards))
  await expect(cluster.through(ask(oven, 'bake'))).rejects.toMatchObject({ code: 'ask-expired' })
  void node.apps.call('cluster rollback', {}).catch(() => undefined)
  await cluster.until(() => node.cluster.facts.shardOf(oven).from !== 0)
  await cluster.advance(3_000)
  expect(next.cluster.shardHandoff.isServing(shardOf(oven))).toBe(false)
})
