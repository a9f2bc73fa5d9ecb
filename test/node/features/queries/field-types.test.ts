// Whether a condition fits its field does not depend on how the entities are spread over nodes.
import { expect, test } from 'vitest'
import { runQuery } from '../../../../node/features/queries/backends/run-query.ts'

function queryNodesHolding(...held: string[][]) {
  const parts = held.map((types) => ({ rows: [], total: 0, fields: ['tags'], types: [types], backlog: null }))
  const source = { clock: { now: () => 0 }, read: () => Promise.resolve(parts) }
  return runQuery(source, 'row', { where: { tags: { contains: 'x' } } })
}

test('a condition is refused only if it fits on no node', async () => {
  expect(await queryNodesHolding(['string'], ['list'], [])).toMatchObject({ rows: [] })
  await expect(queryNodesHolding([], ['string'], ['string'])).rejects.toThrow('"tags" holds strings')
})
