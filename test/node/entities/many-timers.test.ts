// Durable timers neither keep old states nor wait behind a burst of others.
import { globSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, test } from 'vitest'
import { defineEntity, startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'

test.each([
  ['0.5', false],
  ['0.6', true],
])('with %s, a burst delays no later timer; it ends within a second: %s', async (compatibility, isFast) => {
  const latenessMs = new Map()
  const alarm = defineEntity('alarm', {
    state: (key) => ({ key }),
    on: {
      set: (self, ms: number) => void self.after(ms, 'ring', self.now() + ms, { durable: true }),
      ring: (self, dueMs) => void latenessMs.set(self.state.key, self.now() - dueMs),
    },
  })
  await using node = await startTestNode({ compatibility })
  node.entities(alarm, { idleMs: 1_000 })
  await Promise.all(
    Array.from({ length: 3_500 }, (_, key) => node.entity(alarm, `k${key}`).ask('set', 60_000)),
  )
  await node.entity(alarm, 'later').ask('set', 60_100)
  await node.advance(70_000)
  expect(latenessMs.size).toBe(3_501)
  expect(latenessMs.get('later')).toBeLessThanOrEqual(1_000)
  expect(Math.max(...latenessMs.values()) <= 1_000).toBe(isFast)
})

test.each([
  [10, 1],
  [4_500, 5],
])('a timer of %i bytes keeps at most %i states of 1 kB', async (timerBytes, most) => {
  const customer = defineEntity('customer', {
    state: () => ({ profile: 'p'.repeat(1_000), visits: 0 }),
    on: {
      open: (self) => void self.after(1e9, 'visit', 't'.repeat(timerBytes), { durable: true }),
      visit: ({ state }) => ++state.visits,
    },
  })
  await using node = await startTestNode()
  const [ref, { journal, codec }, kept] = [node.entity(customer, 'c'), node.runtime.host.durability, []]
  await ref.ask('open')
  for (let visit = 0; visit < 40; visit++) {
    await ref.ask('visit')
    kept.push((await journal.read(ref.path, 1, 100)).filter(({ body }) => codec.decode(body).state).length)
  }
  expect(Math.max(...kept)).toBe(most)
  expect(await journal.wakes(Infinity, 2)).toMatchObject([{ id: ref.path }])
})

test('compaction removes a deleted value that was stored together with a timer', async () => {
  const customer = defineEntity('customer', {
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
    await node.entity(customer, 'c').ask(message, null, { timeoutMs: 60_000 })
  await node.journalUpkeep.compact({ erases: true })
  const log = globSync(`${folder.path}/log/*`)
    .map((file) => readFileSync(file, 'latin1'))
    .join()
  expect(log.match(/the \w+ number/g)).toEqual(['the second number'])
})
