// Entities that would have stayed active for the default idle time end up active, however many there are.
import { expect, test } from 'vitest'
import { VisitCounter, visitPolicy } from '../../../../node/hosting/visits/visit-policy.ts'

const policy = { ...visitPolicy, activationsFirst: 0 }

/** Asks each key once per round, and returns the share of visits in each round. */
function visitShares(keys: number, roundMs: number): number[] {
  const counter = new VisitCounter(policy)
  const active = new Set<number>()
  return [0, 1, 2].map((round) => {
    let visits = 0
    for (let key = 0; key < keys; key++) {
      if (active.has(key)) continue
      if (counter.admits(`account/k${key}`, (round + key / keys) * roundMs)) visits++
      else active.add(key)
    }
    return visits / keys
  })
}

test.each([10, 10_000, 100_000].flatMap((keys) => [1_000, 25_000, 59_000].map((ms) => [keys, ms])))(
  '%i keys that are asked every %i ms are visited twice, and then activated',
  (keys, roundMs) => {
    const [first, second, third] = visitShares(keys, roundMs)
    expect(Math.min(first!, second!)).toBeGreaterThan(0.98)
    expect(third).toBe(0)
  },
)

test('keys that return after minutes are always visited', () => {
  expect(Math.min(...visitShares(10_000, 180_000))).toBeGreaterThan(0.98)
})
