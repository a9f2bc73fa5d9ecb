// Tests recovery of durable entities on activation.
import { expect, test } from 'vitest'
import { ManualClock, startTestNode } from 'troupe/testing'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { bell, purse } from './purse.ts'

const load = ['test/node/hosting/entities/purse.ts']

test.each([0, 2])('recovers persisted state with %i worker threads', async (threads) => {
  await using node = await startTestNode({ threads, load })
  const ada = node.entity(purse, 'ada', { idleMs: 1_000 })
  for (let round = 1; round <= 4; round++) {
    expect(await ada.ask('fill', 5)).toBe(5 * round)
    await node.advance(2_000)
    expect(node.entityManager.register.resident).toBe(0)
  }
  expect(await ada.ask('coins')).toEqual({ owner: 'ada', coins: 20 })
})

test.each([0, 2])('keeps state across evictions with %i worker threads', async (threads) => {
  await using node = await startTestNode({ threads, load })
  node.entities(purse, { residentMax: 2 })
  for (let round = 1; round <= 3; round++)
    for (let key = 0; key < 20; key++)
      expect(await node.entity(purse, `k${key}`).ask('fill', key)).toBe(key * round)
})

test('recovers durable state elsewhere after a thread loss', async () => {
  await using node = await startTestNode({ threads: 2, load })
  const ada = node.entity(purse, 'ada', { place: { thread: 1 } })
  expect(await ada.ask('fill', 5)).toBe(5)
  node.killThread(1)
  await node.settle()
  expect(await ada.ask('coins')).toEqual({ owner: 'ada', coins: 5 })
})

test('handles messages received during recovery in order', async () => {
  await using node = await startTestNode()
  const ada = node.entity(purse, 'ada', { idleMs: 1_000 })
  await ada.ask('fill', 1)
  await node.advance(2_000)
  const replies = [10, 100, 1_000].map((coins) => ada.ask('fill', coins))
  expect(await Promise.all(replies)).toEqual([11, 111, 1_111])
})

test.each([0, 2])('a due reminder activates its entity with %i worker threads', async (threads) => {
  await using node = await startTestNode({ threads, load })
  const ada = node.entity(bell, 'ada', { idleMs: 1_000 })
  await ada.ask('set', 600_000)
  await node.advance(5_000)
  expect(node.entityManager.register.resident).toBe(0)
  await node.advance(600_000)
  expect(node.entityManager.register.get('bell')?.tally).toMatchObject({ activated: 2, passivated: 2 })
  expect(await ada.ask('rung')).toBe(1)
})

test('fires a reminder missed during downtime once the type is registered', async () => {
  const journal = new MemoryJournal(new ManualClock())
  const first = await startTestNode({ journal })
  await first.entity(bell, 'ada').ask('set', 1_000)
  await first[Symbol.asyncDispose]()
  await using node = await startTestNode({ journal })
  await node.advance(5_000)
  node.entities(bell)
  await node.settle()
  await node.advance(1_000)
  expect(await node.entity(bell, 'ada').ask('rung')).toBe(1)
})
