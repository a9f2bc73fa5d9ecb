import { expect, test } from 'vitest'
import { isTruncated, stateChanges } from '../../../node/inspector/web/entity/state-changes.ts'
import { plain } from '../../../node/platform/json/plain.ts'

const state = (length: number) => plain({ rows: Array.from({ length }, () => 0), balance: 5 })
const map = (fields: object) => plain({ owed: new Map(Object.entries(fields)) })

test('does not report truncation as a change', () => {
  expect(stateChanges(state(3_000), state(3_001))).toEqual([])
  expect(stateChanges(state(1), state(3_000)).join()).not.toMatch(/balance|\$cut/)
  expect([state(1), state(3_000)].map(isTruncated)).toEqual([false, true])
})

test('compares maps by key', () => {
  expect(stateChanges(map({ ada: 1, bob: 2 }), map({ bob: 2 }))).toEqual(['owed."ada": 1 → none'])
})

test('gives the amount of a change only if it is exact', () => {
  expect(stateChanges([1018, 1, 0.1], [378, 3, 0.3])).toEqual([
    '0: 1018 → 378 (-640)',
    '1: 1 → 3 (+2)',
    '2: 0.1 → 0.3',
  ])
})
