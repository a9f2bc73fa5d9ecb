// Checks the routing design on its model, and that each of its rules is needed.
import { expect, test } from 'vitest'
import { OrderModel, brokenRules } from './order-model.ts'

const seeds = Array.from({ length: Number(process.env['TEST_RUNS'] ?? 300) }, (_, index) => index + 1)

test.each([false, true])(
  'keeps order, delivers at most once and never gets stuck; crashes: %s',
  (crashes) => {
    const totals = { returned: 0, moves: 0, handoffs: 0, answered: 0, dead: 0 }
    for (const seed of seeds) {
      const { violation, counts } = new OrderModel(seed, { crashes }).run()
      expect([seed, violation]).toEqual([seed, undefined])
      for (const key of Object.keys(totals)) totals[key] += counts[key]
    }
    expect(Math.min(...Object.values(totals))).toBeGreaterThan(seeds.length)
  },
)

test.each(brokenRules)('reorders messages with %s', (broken) => {
  expect(seeds.some((seed) => new OrderModel(seed, { broken }).run().violation === 'order')).toBe(true)
})
