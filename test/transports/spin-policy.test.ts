import { expect, test } from 'vitest'
import { SpinPolicy } from '../../transports/thread/spin-policy.ts'

/** Returns a function that delivers a frame, polls until the next one is due, and returns the time spent polling. */
function reader(spinMs: number): (gapMs: number) => number {
  let nowMs = 0
  const policy = new SpinPolicy({ now: () => nowMs }, spinMs)
  return (gapMs) => {
    const startMs = nowMs
    policy.received()
    while (nowMs - startMs < gapMs && policy.continues()) nowMs++
    return nowMs - startMs
  }
}

function spentMs(poll: (gapMs: number) => number, frames: number, gapMs: number): number {
  return Array.from({ length: frames }, () => poll(gapMs)).reduce((sum, ms) => sum + ms)
}

test('keeps polling while frames arrive within the spin', () => {
  expect(spentMs(reader(10), 1_000, 5)).toBe(5_000)
})

test('rarely polls when spins find nothing, and resumes when one succeeds', () => {
  const poll = reader(10)
  expect(spentMs(poll, 1_000, 100)).toBeLessThan(300)
  spentMs(poll, 65, 5)
  expect(spentMs(poll, 100, 5)).toBe(500)
})

test('never polls with a spin of zero', () => {
  expect(spentMs(reader(0), 10, 5)).toBe(0)
})
