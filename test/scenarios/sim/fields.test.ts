// The changes that a report shows for a state.
import { expect, test } from 'vitest'
import { changesOf, changesText, fieldsOf } from '../../../scenarios/sim/app/report/fields.ts'

test.for([
  [[1, 2, 3, 4], [1, 3, 4], 'list[1] 2 → none'],
  [[1, 2, 3], [9, 1, 2, 3], 'list[0] none → 9'],
  [[1, 2, 3, 4], [2, 3, 4, 5], 'list[0] 1 → none, list[3] none → 5'],
  [[5, 5, 5], [5, 5, 6], 'list[2] 5 → 6'],
  [[5, 5], [5, 5, 5], 'list[2] none → 5'],
])('items that have only moved are no change: %j to %j', ([before, after, text]) => {
  expect(changesText(changesOf(fieldsOf({ list: before }), fieldsOf({ list: after })))).toBe(text)
})
