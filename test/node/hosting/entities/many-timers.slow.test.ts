// Durable timers neither keep old states nor wait behind a burst of others.
import { globSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, test } from 'vitest'
import { defineApp, defineEntity, startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'

test('a burst delays no later timer, and ends within a second', async () => {
  const latenessMs = new Map()
  const alarm = defineEntity('alarm', {
    state: (key) => ({ key }),
    on: {
      set: (self, ms: number) => void self.after(ms, 'ring', self.now() + ms, { durable: true }),
      ring: (self, dueMs) => void latenessMs.set(self.state.key, self.now() - dueMs),
    },
  })
  await using node = await startTestNode()
  node.entities(alarm, { idleMs: 1_000 })
  await Promise.all(
    Array.from({ length: 3_500 }, (_, key) => node.entity(alarm, `k${key}`).ask('set', 60_000)),
  )
  await node.entity(alarm, 'later').ask('set', 60_100)
  await node.advance(70_000)
  expect(latenessMs.size).toBe(3_501)
  expect(latenessMs.get('later')).toBeLessThanOrEqual(1_000)
  expect(Math.max(...latenessMs.values())).toBeLessThanOrEqual(1_000)
})

const customer = defineEntity('customer', {
  state: () => ({ profile: '', visits: 0 }),
  index: ({ visits }) => ({ visits }),
  on: {
    open(self, { timers, timerBytes, stateBytes }) {
      self.state.profile = 'p'.repeat(stateBytes)
      for (let timer = 0; timer < timers; timer++)
        self.after(1e9, 'visit', 't'.repeat(timerBytes), { durable: true, key: `${timer}` })
    },
    visit: ({ state }) => ++state.visits,
    visits: ({ state }) => state.visits,
  },
})

async function storedStates(node, path) {
  const { journal, codec } = node.runtime.host.durability
  const records = await journal.read(path, 1, 100)
  return records.map(({ atMs, body }) => ({ atMs, ...codec.decode(body) })).filter(({ state }) => state)
}

test.each([
  [1, 10, 1_000, 1],
  [1, 5_000, 10, 1],
  [3, 1_500, 1_000, 5],
])(
  '%i timers of %i bytes keep states of %i bytes at most %i times',
  async (timers, timerBytes, stateBytes, most) => {
    await using node = await startTestNode()
    const [ref, kept] = [node.entity(customer, 'c'), []]
    await ref.ask('open', { timers, timerBytes, stateBytes })
    for (let visit = 0; visit < 40; visit++) {
      await ref.ask('visit')
      kept.push((await storedStates(node, ref.path)).length)
    }
    expect(Math.max(...kept)).toBe(most)
    expect(await node.runtime.host.durability.journal.wakes(Infinity, 2)).toMatchObject([{ id: ref.path }])
  },
)

test('idle entities with many timers and keys keep one state', async () => {
  await using node = await startTestNode()
  node.entities(customer, { idleMs: 1_000 })
  // More than one batch of the sweep.
  const refs = Array.from({ length: 1_100 }, (_, key) => node.entity(customer, `c${key}`))
  await Promise.all(refs.map((ref) => ref.ask('open', { timers: 3, timerBytes: 500, stateBytes: 1 })))
  await node.advance(100)
  for (let visit = 0; visit < 8; visit++)
    await Promise.all(refs.map((ref) => ref.ask('visit', undefined, { idempotencyKey: `${visit}` })))
  const [ref] = refs
  const { atMs, cause, state } = (await storedStates(node, ref.path)).at(-1)
  await node.advance(1_500)

  expect(node.entityManager.activations.count).toBe(0)
  for (const { path } of refs) expect(await storedStates(node, path)).toHaveLength(1)
  expect((await storedStates(node, ref.path)).at(-1)).toMatchObject({ atMs, cause, state })
  expect(await node.query(customer, { where: { visits: 8 }, count: true, limit: 0 })).toMatchObject({
    total: 1_100,
  })
  const { journal } = node.runtime.host.durability
  const { tip } = journal
  expect([await ref.ask('visit', undefined, { idempotencyKey: '2' }), await ref.ask('visits')]).toEqual([
    3, 8,
  ])
  await node.advance(1_500)
  expect(journal.tip).toBe(tip)
  expect(await journal.wakes(Infinity, 2_000)).toHaveLength(1_100)
})

test('one retry keeps one of three states', async () => {
  await using node = await startTestNode()
  const ref = node.entity(customer, 'c')
  for (const retry of [true, false, false]) await ref.ask('visit', undefined, { retry })
  expect(await storedStates(node, ref.path)).toHaveLength(1)
})

test('an idle entity adds no step to the history that historyKeepMs keeps', async () => {
  using folder = mkdtempDisposableSync(`${tmpdir()}/troupe-`)
  const app = defineApp({
    name: 'shop',
    entities: [{ definition: customer, idleMs: 1_000 }],
  })
  await using node = await startNode({ apps: [app], journal: folder.path, historyKeepMs: 1e9 })
  const [ref, patiently] = [node.entity(customer, 'c'), { timeoutMs: 60_000 }]
  await ref.ask('open', { timers: 3, timerBytes: 500, stateBytes: 1 }, patiently)
  for (let visit = 0; visit < 2; visit++) await ref.ask('visit', undefined, patiently)
  await expect.poll(async () => (await storedStates(node, ref.path)).length).toBe(4)
  const steps = await Array.fromAsync(node.apps.stream('replay', { actor: ref.path }))
  expect(steps.map(({ message, state }) => [message, state.visits])).toEqual([
    ['open', 0],
    ['visit', 1],
    ['visit', 2],
  ])
})

test('compaction removes a deleted value that was stored together with a timer', async () => {
  const contact = defineEntity('contact', {
    state: () => ({ phone: '' }),
    on: {
      open(self) {
        self.state.phone = 'the first number'
        self.after(1e9, 'change', undefined, { durable: true })
      },
      change: ({ state }) => void (state.phone = 'the second number'),
    },
  })
  using folder = mkdtempDisposableSync(`${tmpdir()}/troupe-`)
  await using node = await startNode({ journal: folder.path })
  for (const message of ['open', 'change'])
    await node.entity(contact, 'c').ask(message, null, { timeoutMs: 60_000 })
  await node.journalUpkeep.compact({ erases: true })
  const log = globSync(`${folder.path}/log/*`)
    .map((file) => readFileSync(file, 'latin1'))
    .join()
  expect(log.match(/the \w+ number/g)).toEqual(['the second number'])
})
