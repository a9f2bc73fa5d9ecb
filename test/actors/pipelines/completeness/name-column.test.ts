// Which queries can tell two equal files apart by their names.
import { expect, test } from 'vitest'
import { usesFileNames } from '../../../../actors/pipelines/connectors/series/name-column.ts'

test.each([
  [`select columns('.*') from stock`, true],
  ['select to_json(s) from stock as s', true],
  ['select to_json(stock) from stock', true],
  ['select sum(qty) from stock s', false],
  ['select count(*) from stock', false],
])('%s uses the names: %s', (sql, expected) => {
  expect(usesFileNames('_file', { transforms: [[sql]] })).toBe(expected)
})
