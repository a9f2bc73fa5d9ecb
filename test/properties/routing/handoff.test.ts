// Order and delivery on whole nodes while shards are handed off and roots move, with senders in every thread.
import { expect, test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { courier, depot, nextNote, tally } from './couriers.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'

const load = [new URL('couriers.ts', import.meta.url).pathname]
const seeds = Array.from({ length: Number(process.env['TEST_RUNS'] ?? 3) }, (_, index) => index + 1)
const large = new Uint8Array(140_000)

test.each(seeds)('busy entities and moving roots lose and reorder nothing, seed %i', async (seed) => {
  tally.sent.clear()
  tally.received.clear()
  const random = seededRandom(seed)
  const pick = (list) => list[random.integer(list.length)]
  await using cluster = new TestCluster({ seed })
  tally.sleep = (ms) => pause(cluster.clock, ms)
  const nodes = await cluster.startAll(['a', 'b', 'c'], { load, threads: 2 })
  for (const { node } of nodes) node.entities(depot, { idleMs: 100 })
  const isSettled = () =>
    nodes.every(
      ({ cluster: one }) => one.mayAct && one.facts.shards().every(({ owner, from }) => owner && !from),
    )
  await cluster.until(isSettled)
  const roots = ['r0', 'r1', 'r2']
  for (const name of roots) await cluster.through(pick(nodes).node.spawn(courier, name))
  const entities = Array.from({ length: 9 }, (_, key) => `depot/${key}`)
  const asks = []
  const failures = []
  const send = (path, more = {}) => {
    const { node, name } = pick(nodes)
    const note = { ...nextNote(name, path), ...more, large: random.integer(300) === 0 ? large : null }
    const ref = refAt(node.runtime.host, path)
    if (random.integer(4) > 0) return ref.tell('note', note)
    const asked = ref.ask('note', note, { timeoutMs: 60_000 })
    asks.push(
      asked.then(
        (reply) => reply === note.number || failures.push(note.pair),
        (fault) => failures.push(fault.code),
      ),
    )
  }
  const [, drained] = nodes
  const isOwner = (path) => drained.cluster.facts.shards()[shardOf(path)].owner === drained.cluster.member
  const busy = entities.filter((path) => isOwner(path)).slice(0, 2)
  let moved = 0
  for (let step = 0; step < 700; step++) {
    if (step === 50) void drained.cluster.drain(drained.cluster.member)
    for (const path of busy) send(path, { busyMs: 9 })
    send(pick([...roots, ...entities]))
    const { host } = pick(nodes).node.runtime
    refAt(host, pick([...roots, ...entities])).tell('relay', refAt(host, pick([...roots, ...entities])))
    if (step % 10 === 0) {
      const target = { node: pick(['a', 'c']), thread: random.integer(3) }
      pick(nodes)
        .node.move({ path: pick(roots) }, target)
        .then(
          () => moved++,
          () => undefined,
        )
    }
    await cluster.advance(6)
  }
  await cluster.through(Promise.all(asks))
  await cluster.advance(8_000)
  expect([failures, busy.length > 0, moved > 20, entities.filter((path) => isOwner(path))]).toEqual([
    [],
    true,
    true,
    [],
  ])
  for (const [pair, count] of tally.sent)
    expect([pair, tally.received.get(pair)]).toEqual([pair, Array.from({ length: count }, (_, at) => at + 1)])
})
