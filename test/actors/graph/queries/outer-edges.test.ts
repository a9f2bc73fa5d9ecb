// Absent and optional edges. outside.long.test.ts compares generated ones with Kùzu.
import { expect, test } from 'vitest'
import { fault, open } from '../support.ts'

async function friends() {
  const device = await open()
  for (const id of ['ada', 'bo', 'cy', 'di']) device.put(id, '', { type: 'person' })
  device.put('mill', '', { type: 'firm' })
  const edges = ['ada knows bo', 'bo knows cy', 'cy knows ada', 'di knows bo', 'ada at mill']
  device.graph.update(
    edges.map((text, since) => {
      const [from, type, to] = text.split(' ')
      return { op: 'link', from, type, to, properties: { since } }
    }),
  )
  return device
}

const knows = (from, to, more = {}) => ({ from, to, type: 'knows', undirected: true, ...more })
const person = { node: 'a', type: 'person' }
const job = { from: 'a', to: 'f', type: 'at', as: 'e', optional: true }

test.each([
  [
    'friends of friends who are not yet friends',
    {
      match: [knows('a', 'c', { absent: true }), knows('a', 'b'), knows('b', 'c')],
      where: [['a', '<', { field: 'c' }]],
      select: ['a', 'c'],
    },
    'ada,di cy,di',
  ],
  ['an absent edge with a new end', { match: [person, { from: 'x', to: 'a', absent: true }] }, 'di'],
  [
    'an absent edge with a filter',
    { match: [person, { from: 'a', to: 'x', absent: true, where: [['x', '=', 'bo']] }] },
    'bo cy',
  ],
  [
    'optional fields',
    { match: [person, job], select: ['a', 'f', 'e.since', 'f.tags'] },
    'ada,mill,4, bo,,, cy,,, di,,,',
  ],
  [
    'counts of zero',
    { match: [person, job], select: ['a', 'count(e)', 'count(f)'] },
    'ada,1,1 bo,0,0 cy,0,0 di,0,0',
  ],
  [
    "the query's filter on an optional end",
    { match: [person, job], where: [['f', '=', 'mill']] },
    'ada,mill',
  ],
  [
    "the edge's own filter",
    { match: [person, { ...job, where: [['e.since', '>', 4]] }] },
    'ada, bo, cy, di,',
  ],
])('%s', async (_, query, expected) => {
  const { rows } = (await friends()).graph.query({ ...query, order: ['a'] })
  expect(rows.map((row) => Object.values(row).join()).join(' ')).toBe(expected)
})

test('an edge to a node that the caller may not read is no edge', async () => {
  const { queries } = await friends()
  const rowsOf = async (edge) =>
    (await queries.query({ match: [{ node: 'a', id: 'ada' }, edge] }, { types: ['person'] })).rows
  expect(await rowsOf(job)).toEqual([{ a: 'ada', f: null }])
  expect(await rowsOf({ ...job, optional: false, absent: true })).toEqual([{ a: 'ada' }])
})

test.each([
  { match: [job] },
  { match: [person, { ...job, from: 'x' }] },
  { match: [person, { ...job, absent: true }] },
  { match: [person, { ...job, optional: 'yes' }] },
  { match: [person, knows('a', 'b', { absent: true, hops: [1, 2] })] },
  { match: [person, knows('a', 'b', { absent: true })], select: ['b'] },
  { match: [knows('a', 'b', { where: [] })] },
])('%j is refused', async (query) => {
  const { graph } = await open()
  expect(() => graph.query(query)).toThrow(fault('query-invalid'))
})
