// Entities that a worker's message activates: the calls that this takes, and what happens when it is interrupted.
import { expect, test, vi } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { purse } from './purse.ts'
import type { TestNode, TestNodeOptions } from 'troupe/testing'

const load = [new URL('purse.ts', import.meta.url).pathname]
const paths = Array.from({ length: 40 }, (_, key) => `purse/k${key}`)

async function start(options: TestNodeOptions = {}, rules = {}) {
  const node = await startTestNode({ threads: 2, load, ...options })
  node.entities(purse, { idleMs: 1_000, ...rules })
  return node
}

const endpointOf = (node: TestNode, slot: number) =>
  node.residents.get(node.coordinator!.workerPool.inSlot(slot)!.id)!.endpoint
const fill = (node: TestNode, slot: number, path: string) =>
  refAt(endpointOf(node, slot).runtime.host, path).ask('fill', 1) as Promise<number>
const threadOf = (node: TestNode, path: string) => node.coordinator!.directory.homes.get(path)?.thread

test('an entity starts in the same thread whoever sends to it, and the threads get similar shares', async () => {
  const found = []
  for (const slot of [0, 1, 2]) {
    await using node = await start()
    for (const path of slot === 2 ? paths.toReversed() : paths)
      await (slot === 0 ? refAt(node.runtime.host, path).ask('fill', 1) : fill(node, slot, path))
    found.push(paths.map((path) => threadOf(node, path)))
  }
  expect(found).toEqual([found[0], found[0], found[0]])
  for (const thread of [1, 2]) expect(found[0].filter((one) => one === thread).length).toBeGreaterThan(12)
})

test('a first write takes two calls to the main thread, and finding an active entity none', async () => {
  await using node = await start()
  for (const slot of [1, 2]) await fill(node, slot, 'purse/first')
  const fromMain = vi.spyOn(node.coordinator!.rootHost.endpoint, 'call')
  const spies = [1, 2].map((slot) => vi.spyOn(endpointOf(node, slot), 'call'))
  const calls = () =>
    spies.flatMap(({ mock }) => mock.calls.flatMap(([to, method]) => (to === 0 ? method : [])))
  for (const path of paths) {
    for (const spy of spies) spy.mockClear()
    expect([await fill(node, 1, path), await fill(node, 2, path)]).toEqual([1, 2])
    expect(calls()).toEqual(['awaken', 'journal-append', 'journal-append'])
  }
  expect(fromMain).not.toHaveBeenCalled()
})

test('a blocked worker does not hide an entity that has moved away from it', async () => {
  await using node = await start({ threads: 3, threadStallMs: 60_000 })
  await fill(node, 1, paths[0])
  const hashed = threadOf(node, paths[0])!
  const [target, sender] = [1, 2, 3].filter((slot) => slot !== hashed)
  await node.coordinator!.move(paths[0], target)
  await fill(node, sender, 'purse/other')
  node.threads.freeze(hashed)
  const reply = fill(node, sender, paths[0])
  await node.advance(100)
  expect(await reply).toBe(2)
  node.threads.thaw(hashed)
})

test('a failed recovery reaches the sender as it does from the main thread', async () => {
  const faults = []
  for (const slot of [0, 1]) {
    await using node = await start({ threads: 1 })
    const fault = new Fault('journal-damaged', 'Cannot read the records', { hint: 'Restore them.' })
    vi.spyOn(node.runtime.host.durability!.journal, 'recover').mockRejectedValue(fault)
    const ask = slot === 0 ? refAt(node.runtime.host, paths[0]).ask('fill', 1) : fill(node, 1, paths[0])
    const outcome = ask.catch(({ code, message }) => ({ code, message }))
    await node.advance(10_000)
    faults.push(await outcome)
  }
  expect(faults[1]).toEqual(faults[0])
  expect(faults[0]).toHaveProperty('code')
})

test('a worker that is lost while records are read for it leaves no home behind', async () => {
  await using node = await start({ threads: 1 })
  await fill(node, 1, paths[0])
  await node.advance(5_000)
  const { journal } = node.runtime.host.durability!
  const read = Promise.withResolvers<void>()
  const recover = journal.recover.bind(journal)
  vi.spyOn(journal, 'recover').mockImplementationOnce(async (...args) => {
    const claim = await recover(...args)
    await read.promise
    return claim
  })
  void fill(node, 1, paths[0]).catch(() => {})
  await node.advance(10)
  node.killThread(1)
  await node.advance(10)
  expect(await fill(node, 1, paths[0])).toBe(2)
  read.resolve()
  await node.advance(10)
  expect(await fill(node, 1, paths[0])).toBe(3)
  expect(node.entityManager.register.resident).toBe(1)
})

test('an entity waits for the successor of a worker that is ending', async () => {
  await using node = await start({ threads: 1 })
  await node.advance(10)
  node.coordinator!.workerPool.inSlot(1)!.thread.wire.cut()
  await node.advance(10)
  const reply = refAt(node.runtime.host, paths[0]).ask('fill', 1)
  expect((await Promise.all([reply, node.advance(2_000)]))[0]).toBe(1)
})

test('a shard is handed off although a recovery for a worker hangs', async () => {
  await using cluster = new TestCluster({ seed: 1 })
  const first = await cluster.start('a', { load, threads: 1 })
  first.node.entities(purse)
  await cluster.through(first.node.entity(purse, 'first').ask('fill', 1))
  const { journal } = first.node.runtime.host.durability!
  const recover = journal.recover.bind(journal)
  vi.spyOn(journal, 'recover').mockImplementation((id, ...rest) =>
    paths.includes(id) ? new Promise(() => {}) : recover(id, ...rest),
  )
  const replies = new Map<string, unknown>()
  for (const path of paths)
    void refAt(first.threads.hostOf(1)!, path)
      .ask('fill', 1, { timeoutMs: 600_000 })
      .then((reply) => replies.set(path, reply), String)
  await cluster.advance(100)
  const second = await cluster.start('b', { load, threads: 1 })
  second.node.entities(purse)
  await cluster.advance(20_000)
  const moved = paths.filter((path) => second.cluster.facts.shardOf(path)?.owner === second.cluster.member)
  expect(moved.length).toBeGreaterThan(10)
  expect(Object.fromEntries(replies)).toEqual(Object.fromEntries(moved.map((path) => [path, 1])))
})

test('every acknowledged write counts once while entities passivate, move, are evicted and lose threads', async () => {
  let acknowledged = 0
  for (let seed = 1; seed <= 12; seed++) {
    const random = seededRandom(seed)
    await using node = await start(
      { seed, threads: 3, delayMs: () => random.integer(seed * 4) },
      { residentMax: 6 },
    )
    await node.advance(1_000)
    const keys = paths.slice(0, 8).map((path) => ({ path, sent: 0, replies: [] as number[] }))
    for (let step = 0; step < 200; step++) {
      const key = keys[random.integer(keys.length)]
      const slot = 1 + random.integer(3)
      const choice = random.integer(40)
      if (node.coordinator!.workerPool.inSlot(slot)?.status !== 'up') await node.advance(10)
      else if (choice === 0) node.killThread(slot)
      else if (choice < 3) void node.coordinator!.move(key.path, slot).catch(() => {})
      else if (choice < 5) await node.advance(1_500)
      else {
        key.sent++
        void fill(node, slot, key.path).then((reply) => key.replies.push(reply), String)
      }
      await node.advance(1 + random.integer(30))
      const hosts = node.threads.alive.filter((id) =>
        node.residents.get(id)?.endpoint.router.local.has(key.path),
      )
      expect(hosts.length, `seed ${seed}`).toBeLessThan(2)
    }
    await node.advance(120_000)
    expect(node.entityManager.register.resident, `seed ${seed}`).toBe(0)
    for (const { path, sent, replies } of keys) {
      const [last] = await Promise.all([fill(node, 1, path), node.advance(5_000)])
      expect(new Set(replies).size, `seed ${seed}`).toBe(replies.length)
      expect(last, `seed ${seed}`).toBeGreaterThan(Math.max(0, ...replies))
      expect(last, `seed ${seed}`).toBeLessThanOrEqual(sent + 1)
      acknowledged += replies.length
    }
  }
  expect(acknowledged).toBeGreaterThan(1_000)
})
