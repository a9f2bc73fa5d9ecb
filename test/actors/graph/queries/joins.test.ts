// Filters that compare two nodes, or that select edges, are cheap in whichever order they are written.
import { expect, test } from 'vitest'
import { QueryEngine } from '../../../../actors/graph/query/engine.ts'
import { open } from '../support.ts'

const size = 300
const people = Array.from({ length: size }, (_, index) => ({
  id: `p${index}`,
  title: `p${(index * 7) % size}`,
  properties: {
    ...(index % 9 > 0 && { city: index % 2 === 0 ? index % 100 : `c${index % 70}` }),
    visited: [index % 100, `c${index % 60}`],
    boss: `p${index >> 2}`,
  },
}))
const valuesOf = (person, field) => [person[field] ?? person.properties[field] ?? []].flat()
/** Far fewer than there are pairs. */
const limits = { steps: 30 * size, ms: 60_000 }

async function engineWith(operations) {
  const { graph } = await open()
  for (let at = 0; at < operations.length; at += 500) graph.update(operations.slice(at, at + 500))
  const engine = new QueryEngine(graph.index.database)
  return (query) => engine.run({ ...query, select: ['count(*)'] }, undefined, limits).rows[0]['count(*)']
}

test('an equality of two nodes uses an index', async () => {
  const count = await engineWith(people.map((person) => ({ op: 'put', ...person })))
  const pairs = [
    ['city', 'city'],
    ['visited', 'city'],
    ['visited', 'visited'],
    ['boss', 'id'],
    ['title', 'boss'],
  ]
  for (const [left, right] of pairs.flatMap((pair) => [pair, pair.toReversed()])) {
    const expected = people.flatMap((a) =>
      people.filter((b) => valuesOf(a, left).some((value) => valuesOf(b, right).includes(value))),
    )
    for (const match of [
      [{ node: 'a' }, { node: 'b' }],
      [{ node: 'b' }, { node: 'a' }],
    ])
      expect(count({ match, where: [[`a.${left}`, '=', { field: `b.${right}` }]] })).toBe(expected.length)
  }
})

test('a query starts at the edges with the most selective filter', async () => {
  const some = people.slice(0, 40)
  const links = some.flatMap((a, from) =>
    some.map((b, to) => ({
      op: 'link',
      from: a.id,
      type: 'route',
      to: b.id,
      properties: { km: 40 * from + to },
    })),
  )
  const count = await engineWith([...some.map(({ id }) => ({ op: 'put', id })), ...links])
  const legs = [
    { from: 'a', to: 'b', type: 'route', as: 'e' },
    { from: 'b', to: 'c', type: 'route', as: 'f' },
  ]
  const where = [
    ['e.km', '>=', 1_595],
    ['f.km', '>=', 0],
  ]
  expect([legs, legs.toReversed()].map((match) => count({ match, where }))).toEqual([200, 200])
})
