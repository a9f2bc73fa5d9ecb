import { expect, test } from 'vitest'
import { MemoryBudget, stalledClientMs } from '../../../../node/platform/memory/memory-budget.ts'

function setUp() {
  const clock = { nowMs: 0 }
  const budget = new MemoryBudget(1_000, () => clock.nowMs)
  const dropped: string[] = []
  const cache = (bytes: number) => {
    const made = { bytes, shrink: (bytesMax: number) => void (made.bytes = bytesMax) }
    budget.addCache(made)
    budget.trimCaches()
    return made
  }
  const client = (name: string, bytes: number) => {
    const made = {
      bytes,
      readMs: clock.nowMs,
      measure: () => made.bytes,
      drop: () => void dropped.push(name),
    }
    budget.setOutput(made, bytes)
    return made
  }
  return { clock, budget, dropped, cache, client }
}

test('limits the caches to half of the budget, and shrinks each by the same share', () => {
  const { budget, cache } = setUp()
  const caches = [cache(400), cache(600)]
  expect(caches.map(({ bytes }) => bytes)).toEqual([200, 300])
  expect(budget.reserve(750)).toBe(true)
  expect(caches.map(({ bytes }) => bytes)).toEqual([100, 150])
})

test('shrinks caches, then drops the longest stalled client, and then refuses', () => {
  const { clock, budget, dropped, cache, client } = setUp()
  const rows = cache(300)
  const [reading] = [client('reading', 200), client('first', 200)]
  clock.nowMs += 100
  client('second', 200)
  reading.readMs = clock.nowMs += stalledClientMs
  expect([budget.reserve(400), rows.bytes, dropped]).toEqual([true, 0, []])
  clock.nowMs += 100
  expect([budget.reserve(200), dropped]).toEqual([true, ['first']])
  clock.nowMs += 100
  expect([budget.reserve(300), dropped]).toEqual([false, ['first', 'second']])
  expect(budget.reserve(300, 'quiet')).toBe(true)
})

test('does not count output that has been read', () => {
  const { clock, budget, dropped, client } = setUp()
  client('done', 900).bytes = 0
  clock.nowMs += stalledClientMs
  expect([budget.reserve(1_000), dropped]).toEqual([true, []])
})

test('drops recent clients only when their replies exceed the budget by half', () => {
  const { clock, budget, dropped, client } = setUp()
  for (const name of 'abcde') {
    client(name, 400)
    clock.nowMs++
  }
  expect([dropped, budget.usedBytes]).toEqual([['a', 'b'], 1_200])
})

test('sends a single reply that is larger than the budget', () => {
  const { dropped, client } = setUp()
  client('alone', 5_000)
  expect(dropped).toEqual([])
})
