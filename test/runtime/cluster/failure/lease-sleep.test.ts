// Leases on a machine whose monotonic clock stops while it sleeps.
import { expect, test } from 'vitest'
import { Lease } from '../../../../runtime/cluster/failure/lease.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'

class SleepingClock extends ManualClock {
  sleptMs = 0

  override wall(): number {
    return super.wall() + this.sleptMs
  }
}

function setUp() {
  const clock = new SleepingClock()
  return { clock, lease: new Lease({ clock, leaseMs: 1_200, onFrozen() {}, onThawed() {} }) }
}

test('a leader does not renew its lease from a round that began before a sleep', async () => {
  const { clock, lease } = setUp()
  lease.confirmed(0)
  await clock.advance(100)
  clock.sleptMs = 5_000
  lease.confirmed(90)
  expect(lease.isValid).toBe(false)
  await clock.advance(100)
  lease.confirmed(190)
  expect(lease.isValid).toBe(true)
})

test('a short sleep shortens the expiry that worker threads are given', () => {
  const { clock, lease } = setUp()
  lease.sent(1)
  clock.sleptMs = 700
  lease.granted(1)
  expect(lease.untilMs).toBe(500)
})
