// Tests entities in worker threads.
import { beforeEach, expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { clerk, diary, newDiary } from './clerk.ts'
import type { TestNode, TestNodeOptions } from 'troupe/testing'
import type { Exit, Ref } from 'troupe'

const load = ['test/node/hosting/entities/clerk.ts']

beforeEach(() => void newDiary())

async function start(options: TestNodeOptions = {}): Promise<TestNode> {
  return await startTestNode({ threads: 2, load, ...options })
}

/** The threads in which entities live, by their paths. */
function homes(node: TestNode): Record<string, number> {
  const entries = [...(node.coordinator?.directory.homes.entries() ?? [])]
  return Object.fromEntries(entries.map(({ top, thread }) => [top, thread]))
}

test('activates and reactivates an entity in a worker from the main thread', async () => {
  await using node = await start()
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  ada.tell('note', 1)
  ada.tell('note', 2)
  expect(await ada.ask('count')).toBe(2)
  expect(homes(node)['clerk/ada']).toBeGreaterThan(0)
  await node.advance(1_500)
  expect(homes(node)).toEqual({})
  expect(node.entityManager.register).toMatchObject({ resident: 0 })
  await ada.offer('note', 3)
  expect(await ada.ask('count')).toBe(1)
  expect(node.entityManager.register.get('clerk')?.tally).toMatchObject({ activated: 2, passivated: 1 })
  expect((await node.auditAll()).isBalanced).toBe(true)
})

test('an entity activates one in another thread, including through a received ref', async () => {
  await using node = await start()
  const [ada, bob] = [node.entity(clerk, 'ada', { idleMs: 1_000 }), node.entity(clerk, 'bob')]
  for (let value = 1; value <= 5; value++) {
    ada.tell('tell', { to: bob as unknown as Ref, value })
    await node.advance(3_000)
    expect(homes(node)).toEqual({})
  }
  expect(diary.filter(({ what }) => what === 'noted').map(({ value }) => value)).toEqual([1, 2, 3, 4, 5])
})

test('an in-flight message reactivates a passivated entity', async () => {
  await using node = await start({ delayMs: () => 400 })
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000, place: { thread: 1 } })
  ada.tell('note', 0)
  await node.advance(2_000)
  for (let value = 1; value <= 20; value++) {
    ada.tell('note', value)
    await node.advance(value * 100)
  }
  await node.advance(20_000)
  const values = diary.filter(({ what }) => what === 'noted').map(({ value }) => value)
  expect(values).toEqual([...Array(21).keys()])
  expect(node.entityManager.register.get('clerk')?.tally.activated).toBeGreaterThan(3)
  expect(node.audit().deadLetters).toEqual({})
})

test('stop and kill do not activate; a watch does and fires once', async () => {
  await using node = await start()
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  ada.stop()
  ada.kill()
  await node.advance(100)
  expect(homes(node)).toEqual({})
  const exits: Exit[] = []
  ada.watch((exit) => exits.push(exit))
  await node.advance(10_000)
  expect(Object.keys(homes(node))).toEqual(['clerk/ada'])
  ada.stop()
  await node.advance(100)
  expect(exits).toEqual([{ cause: 'stopped' }])
  expect(await ada.ask('count')).toBe(0)
})

test('a watch during passivation reactivates the entity', async () => {
  await using node = await start({ delayMs: () => 100 })
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000 })
  ada.tell('note', 1)
  await node.advance(400)
  const exits: Exit[] = []
  for (let step = 0; step < 25; step++) {
    await node.advance(50)
    ada.watch((exit) => exits.push(exit))
  }
  await node.advance(5_000)
  ada.stop()
  await node.advance(1_000)
  expect(exits).toHaveLength(25)
  expect(new Set(exits.map(({ cause }) => cause))).toEqual(new Set(['stopped']))
})

test('a moved entity keeps its thread affinity for a minute after passivation', async () => {
  await using node = await start()
  const ada = node.entity(clerk, 'ada', { idleMs: 1_000, place: { thread: 1 } })
  await ada.ask('note', 1)
  await node.move(ada, { thread: 2 })
  expect(await ada.ask('count')).toBe(1)
  await node.advance(1_500)
  expect(homes(node)).toEqual({})
  expect(await ada.ask('count')).toBe(0)
  expect(Object.values(homes(node))).toEqual([2])
  await node.advance(61_500)
  expect(await ada.ask('count')).toBe(0)
  expect(Object.values(homes(node))).toEqual([1])
})

test('reactivates only on demand after a thread loss', async () => {
  await using node = await start()
  const [ada, bob] = [node.entity(clerk, 'ada', { place: { thread: 1 } }), node.entity(clerk, 'bob')]
  await ada.ask('note', 1)
  await bob.ask('note', 1)
  const exits: Exit[] = []
  bob.watch((exit) => exits.push(exit))
  await node.settle()
  node.killThread(1)
  await node.advance(5_000)
  expect(homes(node)).toEqual({})
  expect(node.entityManager.register.resident).toBe(0)
  expect(exits.map(({ cause }) => cause)).toEqual(['node-lost'])
  expect(await ada.ask('note', 1)).toBe(1)
  expect(Object.keys(homes(node))).toEqual(['clerk/ada'])
})

test('serves thousands of keys with 100 activations across threads', async () => {
  await using node = await start()
  node.entities(clerk, { residentMax: 100 })
  for (let key = 0; key < 1_000; key++) expect(await node.entity(clerk, `k${key}`).ask('note', key)).toBe(1)
  const threads = new Set(Object.values(homes(node)))
  expect(threads.size).toBe(2)
  expect(node.entityManager.register).toMatchObject({ resident: 100 })
  expect(await node.auditAll()).toMatchObject({
    actors: 100,
    handled: 1_000,
    isBalanced: true,
    deadLetters: {},
  })
})

test('with no idle entity, rejects tells and queues offers from any thread', async () => {
  await using node = await start()
  node.entities(clerk, { residentMax: 1 })
  const ada = node.entity(clerk, 'ada')
  const stopWatching = ada.watch(() => undefined)
  await node.settle()
  const bob = node.entity(clerk, 'bob')
  bob.tell('note', 1)
  await expect(bob.ask('count')).rejects.toMatchObject({ code: 'entities-full' })
  const taken: number[] = []
  const offers = [1, 2, 3].map(async (value) => {
    await bob.offer('note', value)
    taken.push(value)
  })
  await node.advance(500)
  expect(taken).toEqual([])
  expect(node.audit().deadLetters).toEqual({ 'entities-full': 2 })
  stopWatching()
  // The watched entity has received no message.
  ada.tell('note', 1)
  await node.advance(500)
  await Promise.all(offers)
  expect(
    diary.filter(({ key, what }) => key === 'bob' && what === 'noted').map(({ value }) => value),
  ).toEqual([1, 2, 3])
})

test('times out a queued offer', async () => {
  await using node = await start()
  node.entities(clerk, { residentMax: 1 })
  node.entity(clerk, 'ada').watch(() => undefined)
  await node.settle()
  const late = node
    .entity(clerk, 'bob')
    .offer('note', 1, { timeoutMs: 300 })
    .catch((error: unknown) => error)
  await node.advance(400)
  expect(await late).toMatchObject({ code: 'entities-full' })
})

test('applies the cooldown to senders in any thread', async () => {
  await using node = await start()
  const ada = node.entity(clerk, 'ada')
  for (let times = 0; times < 4; times++) ada.tell('fail')
  await node.settle()
  await expect(ada.ask('count')).rejects.toMatchObject({ code: 'entity-cooling' })
  await node.advance(1_000)
  expect(await ada.ask('count')).toBe(0)
})

test('does not activate during shutdown', async () => {
  const node = await start()
  node.entity(clerk, 'ada').tell('note', 1)
  await node.settle()
  const stopped = node.stop()
  node.entity(clerk, 'bob').tell('note', 1)
  await node.advance(1_000)
  await stopped
  expect(diary.filter(({ key }) => key === 'bob')).toEqual([])
})
