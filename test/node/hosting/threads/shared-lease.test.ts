// Tests that workers enforce the shared lease on their own.
import { expect, test } from 'vitest'
import { SharedLease, leasePollMs, enforceLease } from '../../../../node/hosting/threads/shared-lease.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { notQueued, Scheduler } from '../../../../runtime/cell/scheduler.ts'
import type { Runnable } from '../../../../runtime/cell/scheduler.ts'

test('the lease is invalid before it is granted and after it ends', () => {
  const word = new SharedLease()
  expect(word.holds(0)).toBe(false)
  word.extend(100)
  expect([word.holds(99), word.holds(99.5), word.holds(100)]).toEqual([true, false, false])
  word.extend(-Infinity)
  expect(word.holds(0)).toBe(false)
})

test('another thread sees the same lease', () => {
  const word = new SharedLease()
  word.extend(5_000)
  expect(new SharedLease(word.words).holds(4_000)).toBe(true)
})

test('handles 32-bit wraparound', () => {
  const word = new SharedLease()
  const farMs = 2 ** 40
  word.extend(farMs + 10)
  expect([word.holds(farMs), word.holds(farMs + 11)]).toEqual([true, false])
})

test('a thread freezes on expiry and resumes within one poll of renewal', async () => {
  const clock = new ManualClock()
  const turns: number[] = []
  const scheduler = new Scheduler<Runnable>(clock, {
    turn: () => {
      turns.push(clock.now())
      return 1
    },
    wants: () => false,
  })
  const word = new SharedLease()
  word.extend(50, clock.wall() - clock.now())
  enforceLease(word, scheduler, clock, 0)
  const runnable = (): Runnable => ({ runNext: undefined, readyMs: notQueued, cpu: 0 })
  scheduler.ready(runnable())
  await clock.settle()
  await clock.advance(60)
  scheduler.ready(runnable())
  await clock.advance(100)
  expect(turns).toEqual([0])
  word.extend(1_000, clock.wall() - clock.now())
  await clock.advance(leasePollMs)
  expect(turns).toHaveLength(2)
})

test.each([2_000, 30 * 86_400_000])('expires while the machine sleeps for %d ms', (sleptMs) => {
  const wallOffsetMs = 1_800_000_000_000
  const lease = new SharedLease()
  lease.extend(1_200, wallOffsetMs)
  expect(lease.holds(100, wallOffsetMs)).toBe(true)
  expect(lease.holds(100, wallOffsetMs + sleptMs)).toBe(false)
  lease.extend(1_400, wallOffsetMs + sleptMs)
  expect(lease.holds(300, wallOffsetMs + sleptMs)).toBe(true)
})
