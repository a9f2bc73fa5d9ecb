// Tests goal evaluation.
import { expect, test } from 'vitest'
import { evaluateGoal, baselineOf } from '../../bench/goal.ts'

test('a bound that is just reached is met', () => {
  expect(evaluateGoal({ min: 10 }, 10, {})).toEqual({ isMet: true, missedBy: 0 })
  expect(evaluateGoal({ max: 10 }, 10, {})).toEqual({ isMet: true, missedBy: 0 })
})

test('reports a miss as a fraction of the bound', () => {
  expect(evaluateGoal({ min: 10 }, 8, {}).missedBy).toBeCloseTo(0.2)
  expect(evaluateGoal({ max: 10 }, 15, {})).toEqual({ isMet: false, missedBy: 0.5 })
})

test('evaluates a relative minimum against the same run', () => {
  expect(evaluateGoal({ minOf: { limit: 0.4 } }, 40, { limit: 100 }).isMet).toBe(true)
  expect(evaluateGoal({ minOf: { limit: 0.4 } }, 40, { limit: 200 }).missedBy).toBeCloseTo(0.5)
})

test('ignores a relative bound without its baseline', () => {
  expect(evaluateGoal({ min: 1, minOf: { limit: 0.4 } }, 1, { troupe: 1 }).isMet).toBe(true)
})

test('evaluates a relative maximum against the same run', () => {
  expect(evaluateGoal({ maxOf: { 'classic-level': 1.5 } }, 3, { 'classic-level': 2 }).isMet).toBe(true)
  expect(evaluateGoal({ maxOf: { 'classic-level': 1.5 } }, 6, { 'classic-level': 2 }).missedBy).toBeCloseTo(1)
})

test('uses the baseline named in the goal, or limit by default', () => {
  expect(baselineOf({ min: 1 })).toBe('limit')
  expect(baselineOf({ minOf: { 'classic-level': 0.75 } })).toBe('classic-level')
  expect(baselineOf({ maxOf: { postmessage: 1 } })).toBe('postmessage')
})

test('of several missed bounds the worst counts', () => {
  expect(evaluateGoal({ min: 10, minOf: { limit: 0.4 } }, 9, { limit: 100 }).missedBy).toBeCloseTo(0.775)
})

test('an empty goal is always met', () => {
  expect(evaluateGoal({}, 0, { limit: 0 })).toEqual({ isMet: true, missedBy: 0 })
})
