import { expect, test } from 'vitest'
import {
  breakMsMost,
  LeakRecovery,
  leakingThread,
  leakPatienceMs,
} from '../../../../node/hosting/thread-recovery/leak-recovery.ts'
import { ManualClock } from '../../../../scenarios/testing/index.ts'

const threadsOf = (...sizes: number[][]) =>
  sizes.map(([liveMiB, heldMiB], thread) => ({ thread, liveMiB, heldMiB }))

test.each([
  ['a worker that leaks', 1, threadsOf([50, 1], [160, 1], [16, 0])],
  ['a leak beside a larger worker of live actors', 2, threadsOf([50, 1], [500, 400], [400, 10])],
  ['the largest of workers that all leak', 3, threadsOf([50, 1], [100, 1], [100, 1], [110, 1], [100, 1])],
  ['a main thread that leaks', 0, threadsOf([200, 1], [20, 1])],
  ['nothing in a node that is full of live actors', undefined, threadsOf([60, 0], [150, 60], [16, 0])],
  ['nothing in a main thread that is full of replies', undefined, threadsOf([200, 100])],
])('finds %s', (_, thread, threads) => {
  expect(leakingThread(threads)?.thread).toBe(thread)
})

function setUp(threads, isRefusing = true) {
  const clock = new ManualClock()
  const startMs = clock.now()
  const replacedMs: number[] = []
  let refusals = 0
  const recovery = new LeakRecovery({
    clock,
    refusals: () => (isRefusing ? refusals++ : 0),
    measure: () => Promise.resolve(threads),
    replace: async () => void replacedMs.push(clock.now() - startMs),
    warn() {},
  })
  recovery.setFull(true)
  return { clock, recovery, replacedMs }
}

test('replaces a worker after 15 s, and then with a backoff', async () => {
  const { clock, replacedMs } = setUp(threadsOf([50, 1], [160, 1]))
  await clock.advance(110_000)
  expect(replacedMs).toEqual([15_000, 45_000, 105_000])
})

test('leaves a worker alone if the memory is free in time, or if no activation is refused', async () => {
  const [brief, unused] = [setUp(threadsOf([50, 1], [160, 1])), setUp(threadsOf([50, 1], [160, 1]), false)]
  await brief.clock.advance(leakPatienceMs - 1)
  brief.recovery.setFull(false)
  for (const { clock } of [brief, unused]) await clock.advance(100_000)
  expect([brief.replacedMs, unused.replacedMs]).toEqual([[], []])
})

test.each([
  [1_000, [17_000]],
  [breakMsMost + 1, []],
])('adds up refusals of 6 s only across short breaks: %i ms', async (breakMs, expected) => {
  const { clock, recovery, replacedMs } = setUp(threadsOf([50, 1], [160, 1]))
  for (let round = 0; round < 5; round++) {
    recovery.setFull(true)
    await clock.advance(6_000)
    recovery.setFull(false)
    await clock.advance(breakMs)
  }
  expect(replacedMs).toEqual(expected)
})

test('asks for a restart only while the main thread is full', async () => {
  const { clock, recovery, replacedMs } = setUp(threadsOf([200, 1]))
  await clock.advance(leakPatienceMs)
  expect([recovery.fault?.code, replacedMs]).toEqual(['thread-memory-full', []])
  recovery.setFull(false)
  expect(recovery.fault).toBeUndefined()
})
