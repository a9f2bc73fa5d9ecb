// A shard moves although its slow work always overlaps, and its other entities do not wait for that work.
import { expect, test } from 'vitest'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank, stores } from '../membership/bank.ts'
import { poster, shop } from './print-shop.ts'

const load = [new URL('print-shop.ts', import.meta.url).pathname]
const workMs = 12_000
const [idle, ...busy] = Array.from({ length: 20_000 }, (_, index) => `k${index}`).filter(
  (key) => shardOf(`poster/${key}`) === shardOf('poster/k0'),
)

/** Callers on another node keep the shard busy. `offer` repeats a request until `finish`. */
async function openShop(cluster, { stopTimeoutMs = 80_000, threads = 0 } = {}) {
  shop.wait = (ms) => pause(cluster.clock, ms)
  const nodes = (await cluster.startAll(['a', 'b', 'c'], { load, threads })).map(({ node }) => node)
  for (const node of nodes) node.stopTimeoutMs = stopTimeoutMs
  await cluster.advance(2_000)
  await cluster.through(nodes[0].entity(poster, idle).ask('marks'))
  const ownerNow = () => nodes[0].cluster.facts.shardOf(`poster/${idle}`).owner
  const owner = nodes.find((node) => node.cluster.member === ownerNow())
  const caller = nodes.find((node) => node !== owner)
  const [requests, failures, state] = [[], [], { isOver: false }]
  async function offer(everyMs, send) {
    for (let count = 0; !state.isOver; count++) {
      const request = send(count).catch(({ message }) => failures.push(message))
      requests.push(request)
      await (everyMs === 'in turn' ? request : pause(cluster.clock, everyMs))
    }
  }
  const ref = (key) => caller.entity(poster, key)
  void offer(100, () => ref(idle).ask('mark', 0, { timeoutMs: 2_500 }))
  async function finish() {
    state.isOver = true
    await cluster.through(Promise.all(requests), 120_000)
    const log = owner.runtime.host.events.recent().map(({ detail }) => detail?.message ?? '')
    return [...failures, ...log.filter((line) => line.includes('interrupts'))]
  }
  const shardsLeft = () =>
    caller.cluster.facts.shards().filter((shard) => [shard.from, shard.owner].includes(owner.cluster.member))
  return { owner, caller, ref, offer, finish, shardsLeft }
}

test.each(stores.flatMap((store) => [25_000, 80_000].map((timeoutMs) => [store, timeoutMs])))(
  '%s: a stop within %d ms cuts nothing while two entities take turns',
  async (store, stopTimeoutMs) => {
    await using cluster = new Bank(store)
    const { owner, ref, offer, finish } = await openShop(cluster, { stopTimeoutMs, threads: 2 })
    for (const key of busy.slice(0, 2)) {
      void offer('in turn', () => ref(key).ask('render', workMs, { timeoutMs: 40_000 }))
      await cluster.advance(workMs / 2)
    }
    await cluster.through(cluster.stop(owner.name), 3 * workMs)
    expect(await finish()).toEqual([])
  },
)

test('a stop cuts nothing while one entity has a queue of slow messages', async () => {
  await using cluster = new Bank()
  const { owner, ref, offer, finish } = await openShop(cluster, { stopTimeoutMs: 25_000 })
  for (let queued = 0; queued < 3; queued++)
    void offer('in turn', () => ref(busy[0]).ask('render', 15_000, { timeoutMs: 90_000 }))
  await cluster.advance(1_500)
  await cluster.through(cluster.stop(owner.name), 16_000)
  expect(await finish()).toEqual([])
})

const kinds = {
  handlers: (ref) => ref.ask('render', workMs, { timeoutMs: 40_000 }),
  'read-only handlers': (ref) => ref.ask('preview', workMs, { timeoutMs: 40_000 }),
  streams: (ref) => Array.fromAsync(ref.stream('narrate', workMs, { timeoutMs: 40_000 })),
  tasks: (ref) => ref.ask('dry', workMs),
}

test.each(Object.keys(kinds))('a stop cuts none of the %s of ever new entities', async (kind) => {
  await using cluster = new Bank()
  const { owner, ref, offer, finish } = await openShop(cluster)
  void offer(2_000, (count) => kinds[kind](ref(busy[count])))
  await cluster.advance(workMs)
  await cluster.through(cluster.stop(owner.name), 80_000)
  expect(await finish()).toEqual([])
  await cluster.advance(workMs)
  const marks = await cluster.through(Promise.all(busy.map((key) => ref(key).ask('marks'))))
  expect(marks.flat()).not.toContain('smudged')
})

test.each(stores)('%s: drain waits for such a shard, and counts it in its progress', async (store) => {
  await using cluster = new Bank(store)
  const { owner, caller, ref, offer, finish, shardsLeft } = await openShop(cluster)
  void offer(2_000, (count) => kinds.handlers(ref(busy[count])))
  await cluster.advance(workMs)
  const missing = []
  const progress = (done, all) => missing.push([all - done, shardsLeft().length])
  const drained = caller.apps.call('drain', { node: owner.name }, { progress })
  expect(await cluster.through(drained, 3 * workMs)).toMatchObject({ shards: 0 })
  expect(missing.filter(([shown, left]) => shown < left)).toEqual([])
  expect([missing.at(-1), await finish()]).toEqual([[0, 0], []])
})

test('no ask expires for the sake of a move that can wait', async () => {
  await using cluster = new Bank()
  const { owner, caller, ref, offer, finish } = await openShop(cluster)
  void offer(5_000, (count) => ref(busy[count]).ask('render', workMs, { timeoutMs: workMs + 2_500 }))
  await cluster.advance(workMs)
  const drained = caller.apps.call('drain', { node: owner.name })
  expect(await cluster.through(drained, 100_000)).toMatchObject({ shards: 1 })
  await cluster.advance(150_000)
  expect(await finish()).toEqual([])
})
