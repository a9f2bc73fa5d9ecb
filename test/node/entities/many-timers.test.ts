// Durable timers neither keep old states nor wait behind a burst of others.
import { expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'

test.each([
  ['0.5', false],
  ['0.6', true],
])('with %s, a burst delays no later timer; it ends within a second: %s', async (compatibility, isFast) => {
  const latenessMs = new Map()
  const alarm = defineEntity('alarm', {
    state: (key) => ({ key }),
    on: {
      set: (self, ms) => void self.after(ms, 'ring', self.now() + ms, { durable: true }),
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
