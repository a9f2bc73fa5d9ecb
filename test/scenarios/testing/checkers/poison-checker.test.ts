// Tests C-POISON and the extraction of failed deliveries.
import { expect, test } from 'vitest'
import { checkPoison } from '../../../../scenarios/testing/checkers/check-poison.ts'
import {
  deliveryHistoryOf,
  pendingDeliveries,
} from '../../../../scenarios/testing/history/extract-deliveries.ts'
import type { PoisonHistory } from '../../../../scenarios/testing/checkers/check-poison.ts'

const stumbled = (id: string, place = 1) => ({ type: 'stumbled', id, node: 'a', place, stay: place }) as const
const aside = (id: string, place = 1) => ({ type: 'quarantined', id, place }) as const
const thrice = [stumbled('x'), stumbled('x'), stumbled('x')]

test.each<readonly [what: string, story: PoisonHistory, holds: boolean | 'unknown', reason: string]>([
  ['nothing', [], 'unknown', 'there were no quarantined messages'],
  ['three tries, then aside', [...thrice, aside('x')], true, 'over 1 quarantined'],
  ['tries that begin anew elsewhere', [stumbled('x', 0), ...thrice, aside('x')], true, 'over 1'],
  ['one try too many', [...thrice, stumbled('x')], false, 'message x was tried 4 times on a'],
  [
    'one more because the third could not be written down',
    [...thrice, { type: 'unwritten', node: 'a' }, stumbled('x'), aside('x')],
    true,
    'over 1',
  ],
  [
    'one more although another node could not write',
    [...thrice, { type: 'unwritten', node: 'b' }, stumbled('x')],
    false,
    '4 times',
  ],
  [
    'tried elsewhere after it was aside',
    [...thrice, stumbled('x', 2), aside('x')],
    false,
    'after it was quarantined',
  ],
  ['aside twice', [...thrice, aside('x'), aside('x')], false, 'quarantined twice'],
])('%s', (_, story, holds, reason) => {
  const verdict = checkPoison(story, 3)
  expect(verdict.holds).toBe(holds)
  expect(verdict.reason).toContain(reason)
})

const box = (taken: readonly string[]) => [
  { by: 'k1', sent: ['x', 'y', 'z'].map((id) => ({ id, to: 'k2' })), taken: [] },
  { by: 'k2', sent: [], taken },
]

test('a message out of retries is abandoned and its successors are pending', () => {
  const letters = deliveryHistoryOf(box([]), thrice)
  expect(letters.givenUp).toEqual(['x'])
  expect(pendingDeliveries(letters).map(({ id }) => id)).toEqual(['y', 'z'])
})

test('excludes a message being retried and those queued behind it', () => {
  expect(pendingDeliveries(deliveryHistoryOf(box([]), [stumbled('x')]))).toEqual([])
  expect(pendingDeliveries(deliveryHistoryOf(box([]), [])).length).toBe(3)
})

test('a message overtaken during its retries counts as lost', () => {
  expect(pendingDeliveries(deliveryHistoryOf(box(['y', 'z']), [stumbled('x')])).map(({ id }) => id)).toEqual([
    'x',
  ])
})
