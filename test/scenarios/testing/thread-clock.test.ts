// Tests ThreadClock at different rates.
import { expect, test } from 'vitest'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { ThreadClock } from '../../../scenarios/testing/thread-clock.ts'

function fail(thrown: unknown): never {
  throw thrown
}

test('a clock with its own rate starts at 0 and drifts together with its alarms', async () => {
  const shared = new ManualClock()
  await shared.advance(5_000)
  const fast = new ThreadClock(shared, fail, 1.01)
  expect([fast.now(), fast.outsideMs(1_010)]).toEqual([0, 1_000])
  const rang: number[] = []
  fast.alarm(1_010, () => rang.push(fast.now()))
  await shared.advance(999)
  expect(rang).toEqual([])
  await shared.advance(2)
  expect(rang).toEqual([1_010])
})

test('an alarm never fires early at any rate', async () => {
  const shared = new ManualClock()
  await shared.advance(1 / 3)
  for (let speed = 0.995; speed < 1.005; speed += 0.000_37) {
    const clock = new ThreadClock(shared, fail, speed)
    const early: number[] = []
    for (let atMs = 0.1; atMs < 20; atMs += 0.7)
      clock.alarm(atMs, () => void (clock.now() < atMs && early.push(atMs)))
    await shared.advance(25)
    expect(early).toEqual([])
  }
})
