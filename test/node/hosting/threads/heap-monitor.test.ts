// Tests when the heap monitor requests a collection or terminates a thread.
import { beforeEach, expect, test } from 'vitest'
import {
  HeapMonitor,
  collectMsMax,
  excessMiBMax,
  growthMiBMin,
  idlePollMs,
  pollMs,
} from '../../../../node/hosting/threads/heap-monitor.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import type { MonitoredHeap } from '../../../../node/hosting/threads/heap-monitor.ts'

/** A fake heap of adjustable size. */
class Heap implements MonitoredHeap {
  readonly mibMax = 100
  used = 0
  looks = 0
  collections = 0
  isFull = false
  readonly shares: number[] = []

  async usedMiB(): Promise<number> {
    this.looks++
    return this.used
  }

  collect(share: number): void {
    this.shares.push(share)
    this.collections++
  }

  full(): void {
    this.isFull = true
  }
}

let clock: ManualClock
let processMiB: number
let watch: HeapMonitor
let heap: Heap

beforeEach(() => {
  clock = new ManualClock()
  processMiB = 0
  watch = new HeapMonitor(clock, () => processMiB)
  heap = new Heap()
  watch.add(heap)
})

/** Sets the heap and process size. */
async function grow(used: number): Promise<void> {
  heap.used = used
  processMiB += growthMiBMin
  await clock.advance(pollMs)
}

test('checks no heap while process memory is stable', async () => {
  processMiB = growthMiBMin - 1
  await clock.advance(10 * pollMs)
  expect(heap.looks).toBe(0)
  await grow(0)
  await clock.advance(10 * pollMs)
  expect(heap.looks).toBe(1)
})

test.each([
  ['a poll', idlePollMs, () => undefined],
  ['an activation', pollMs / 10, () => watch.expectGrowth()],
])('%s notices a main heap that grows into pages that the process already has', async (_, afterMs, act) => {
  const main = Object.assign(new Heap(), { full: undefined })
  watch.add(main)
  await clock.advance(5 * idlePollMs)
  main.used = 76
  await clock.advance(afterMs)
  act()
  await clock.advance(0)
  expect([main.collections, heap.looks]).toEqual([1, 0])
})

test('checks all heaps if process memory is unavailable', async () => {
  heap.used = heap.mibMax + excessMiBMax + 1
  const blind = new HeapMonitor(clock, () => {
    throw new Error('EMFILE: too many open files')
  })
  blind.add(heap)
  await clock.advance(pollMs)
  expect(heap.isFull).toBe(true)
})

test('measures growth from the minimum process size', async () => {
  processMiB = 500
  await clock.advance(pollMs)
  processMiB = 100
  await clock.advance(idlePollMs)
  processMiB = 100 + growthMiBMin
  await clock.advance(idlePollMs)
  expect(heap.looks).toBe(2)
})

test('a heap is left alone up to three quarters of its bound, and survives at its bound', async () => {
  await grow(75)
  expect(heap.collections).toBe(0)
  await grow(100)
  await clock.advance(2 * collectMsMax)
  expect([heap.collections, heap.isFull]).toEqual([1, false])
})

test('garbage alone passivates nothing', async () => {
  await grow(99)
  watch.collected(heap, 50, 'active')
  expect(heap.shares).toEqual([0])
})

test('passivates before it refuses, and resumes when memory is free', async () => {
  const changes: boolean[] = []
  watch.onFull = (isFull) => changes.push(isFull)
  await grow(120)
  watch.collected(heap, 120, 'active')
  watch.collected(heap, 105, 'active')
  expect([heap.shares, changes]).toEqual([[0, 0.5, 1], []])
  watch.collected(heap, (heap.used = 90), 'active')
  expect(changes).toEqual([true])
  await clock.advance(2 * collectMsMax)
  expect(heap.shares).toEqual([0, 0.5, 1, 0])
  watch.collected(heap, 20, 'active')
  expect([changes, heap.isFull]).toEqual([[true, false], false])
})

test.each([
  ['earlier', [true]],
  ['never', []],
] as const)('a full heap without entities refuses only if it gets some: %s', async (entities, expected) => {
  const changes: boolean[] = []
  watch.onFull = (isFull) => changes.push(isFull)
  await grow(90)
  watch.collected(heap, 90, entities)
  await clock.advance(2 * collectMsMax)
  watch.collected(heap, 90, entities)
  expect([heap.shares, changes]).toEqual([entities === 'never' ? [0] : [0, 0], expected])
})

test('a nearly full heap is checked although the process does not grow', async () => {
  await grow(84)
  watch.collected(heap, 84, 'earlier')
  await clock.advance(60_000)
  heap.used = 94
  await clock.advance(pollMs)
  expect(heap.collections).toBe(2)
})

test.each([
  [20, false],
  [50, true],
])(
  'heaps share the budget, and only the largest is ended: the other keeps %i MiB',
  async (keptMiB, isEnded) => {
    watch.remove(heap)
    watch = new HeapMonitor(clock, () => processMiB, 100)
    const other = Object.assign(new Heap(), { used: 50 })
    watch.add(heap)
    watch.add(other)
    await grow(60)
    await clock.advance(pollMs)
    watch.collected(heap, 60)
    watch.collected(other, 50, 'active')
    await clock.advance(pollMs)
    watch.collected(other, keptMiB)
    expect([heap.isFull, other.isFull]).toEqual([isEnded, false])
  },
)

test('a heap over its limit collects once and survives if that suffices', async () => {
  await grow(101)
  await clock.advance(pollMs)
  expect(heap.collections).toBe(1)
  watch.collected(heap, 100)
  heap.used = 100
  await clock.advance(2 * collectMsMax)
  expect([heap.collections, heap.isFull]).toEqual([1, false])
})

test('a heap that is beyond its bound without its garbage is full', async () => {
  await grow(150)
  watch.collected(heap, 100.5)
  expect(heap.isFull).toBe(true)
})

test('a heap whose thread does not collect in time is full', async () => {
  await grow(101)
  await clock.advance(collectMsMax - pollMs)
  expect(heap.isFull).toBe(false)
  await clock.advance(pollMs)
  expect(heap.isFull).toBe(true)
})

test('a heap far beyond its bound is full at once', async () => {
  await grow(100 + excessMiBMax)
  expect(heap.isFull).toBe(false)
  await grow(101 + excessMiBMax)
  expect(heap.isFull).toBe(true)
})

test('an unresponsive thread does not block checks of the others', async () => {
  const { promise } = Promise.withResolvers<number>()
  const stuck: MonitoredHeap = {
    mibMax: 1,
    usedMiB: async () => promise,
    collect: () => undefined,
    full: () => undefined,
  }
  watch.add(stuck)
  await grow(0)
  await grow(101)
  expect(heap.collections).toBe(1)
})

test('removing a heap stops its checks and the timer', async () => {
  watch.remove(heap)
  watch.collected(heap, 1_000)
  expect(clock.pendingAlarms).toBe(0)
  await grow(1_000)
  expect([heap.looks, heap.isFull]).toEqual([0, false])
})
