// Tests that stalls are detected in time and without false positives.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  detectStall,
  initialStallState,
  stallLimits,
} from '../../../../node/hosting/threads/stall-detector.ts'
import type {
  ThreadSample,
  StallState,
  StallVerdict,
} from '../../../../node/hosting/threads/stall-detector.ts'

const limits = stallLimits(1_000)

/** A scripted thread under observation. */
class Watched {
  atMs = 0
  idleMs = 0
  turns = 0
  pongs = 0
  isLoading = false
  stall: StallState = initialStallState(this.sight)

  get sight(): ThreadSample {
    const { atMs, idleMs, turns, pongs, isLoading } = this
    return { atMs, usage: { idleMs, activeMs: atMs - idleMs, turns }, pongs, isLoading }
  }

  look(afterMs: number = limits.lookMs): StallVerdict {
    this.atMs += afterMs
    const { stall, verdict } = detectStall(this.stall, this.sight, limits)
    this.stall = stall
    return verdict
  }

  /** Samples a blocked thread and returns the milliseconds until detection. */
  untilStalled(mostMs = 60_000): number {
    const startMs = this.atMs
    while (this.atMs - startMs < mostMs) if (this.look() === 'stalled') return this.atMs - startMs
    return Infinity
  }
}

function started(): Watched {
  const thread = new Watched()
  thread.turns++
  expect(thread.look()).toBe('well')
  return thread
}

test('pings a blocked thread and detects the stall within one sample of the limit', () => {
  const thread = started()
  const verdicts = [1, 2, 3, 4].map(() => thread.look())
  expect(verdicts).toEqual(['well', 'ping', 'well', 'stalled'])
  expect(started().untilStalled()).toBe(1_000)
})

test('a busy thread that takes turns stays healthy, even when the counter wraps', () => {
  const thread = started()
  thread.turns = 2 ** 31 - 3
  for (let i = 0; i < 100; i++) {
    thread.turns = (thread.turns + 1) % 2 ** 31
    expect(thread.look()).toBe('well')
  }
})

test('an idle thread stays healthy', () => {
  const thread = started()
  for (let i = 0; i < 100; i++) {
    thread.idleMs += limits.lookMs
    expect(thread.look()).toBe('well')
  }
})

test('handlers just below the limit are no stall', () => {
  const thread = started()
  for (let i = 0; i < 50; i++) {
    for (let look = 0; look < 3; look++) expect(thread.look()).not.toBe('stalled')
    thread.turns++
    expect(thread.look()).toBe('well')
  }
})

test('a ping response counts as activity', () => {
  const thread = started()
  for (let i = 0; i < 50; i++) if (thread.look() === 'ping') thread.pongs++
  expect(thread.look()).not.toBe('stalled')
})

test('startup and module loading have a longer but finite timeout', () => {
  const thread = new Watched()
  thread.isLoading = true
  expect(thread.look()).toBe('loading')
  expect(thread.untilStalled()).toBe(limits.startMsMax - limits.lookMs)
  const loader = started()
  loader.isLoading = true
  expect(loader.look()).toBe('loading')
  expect(loader.untilStalled()).toBe(limits.startMsMax - limits.lookMs)
})

test('discounts late samples', () => {
  const thread = started()
  for (let i = 0; i < 10; i++) expect(thread.look(60_000)).toBe('well')
  const busy = started()
  const verdicts = Array.from({ length: 8 }, () => busy.look(2 * limits.lookMs))
  expect(verdicts.filter((verdict) => verdict !== 'well')).toEqual(['ping', 'stalled'])
  expect(verdicts.at(-1)).toBe('stalled')
})

test('allows one interval to answer a late ping', () => {
  const thread = new Watched()
  thread.isLoading = true
  thread.turns++
  thread.look()
  for (let i = 0; i < 8; i++) thread.look()
  thread.isLoading = false
  expect([thread.look(), thread.look()]).toEqual(['ping', 'stalled'])
})

test('reports a stall exactly when inactivity exceeds the limit', () => {
  const step = fc.record({
    afterMs: fc.integer({ min: 0, max: 2_000 }),
    sign: fc.constantFrom('turn', 'idle', 'none'),
  })
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const thread = started()
      let silentMs = 0
      for (const { afterMs, sign } of steps) {
        if (sign === 'turn') thread.turns++
        if (sign === 'idle') thread.idleMs += 1
        silentMs = sign === 'none' ? silentMs + afterMs : 0
        if (thread.look(afterMs) === 'stalled') expect(silentMs).toBeGreaterThanOrEqual(1_000)
      }
      expect(thread.untilStalled()).toBeLessThanOrEqual(1_000)
    }),
  )
})

test('time spent waiting for a core does not count as a stall', () => {
  let stall = new Watched().stall
  let atMs = 0
  for (let verdict = 'well'; verdict !== 'stalled';) {
    atMs += limits.lookMs
    const usage = { idleMs: 0, activeMs: atMs, turns: 0, starvedMs: atMs * 0.9 }
    ;({ stall, verdict } = detectStall(stall, { atMs, usage, pongs: 0, isLoading: false }, limits))
  }
  expect(atMs).toBe(10_000)
})
