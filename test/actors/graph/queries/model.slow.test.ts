// Generated queries against a model that tries every assignment of the variables.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { Compiler } from '../../../../actors/graph/query/compiler.ts'
import { QueryEngine } from '../../../../actors/graph/query/engine.ts'
import { Pattern } from '../../../../actors/graph/query/pattern.ts'
import { Planner } from '../../../../actors/graph/query/planner.ts'
import { NodeCounts } from '../../../../actors/graph/store/node-counts.ts'
import { fault, open } from '../support.ts'

const ids = Array.from({ length: 9 }, (_, index) => `n${index}`)
const id = fc.constantFrom(...ids)
const variable = fc.constantFrom('a', 'b', 'c')
const edgeType = fc.constantFrom('x', 'y')
const small = fc.nat(3)
const links = fc.record(
  {
    from: variable,
    to: variable,
    type: edgeType,
    undirected: fc.boolean(),
    length: fc.tuple(small, small, fc.constantFrom('edge', 'edge', 'walk', 'path')),
  },
  { requiredKeys: ['from', 'to', 'length'] },
)
const filters = fc.tuple(
  variable,
  fc.oneof(
    fc.tuple(fc.constantFrom('size', 'list'), fc.constantFrom('=', '!=', '<', '>='), small),
    fc.tuple(fc.constantFrom('size', 'list'), fc.constant('exists'), fc.boolean()),
    fc.tuple(fc.constantFrom('id', 'title'), fc.constantFrom('=', '<', 'startsWith'), id),
    fc.tuple(fc.constant('id'), fc.constant('in'), fc.array(id)),
    fc.tuple(fc.constant('type'), fc.constant('='), edgeType),
  ),
)
const tests: Record<string, (left: any, right: any) => boolean> = {
  '=': (left, right) => left === right,
  '!=': (left, right) => left !== right,
  '<': (left, right) => left < right,
  '>=': (left, right) => left >= right,
  in: (left, right) => right.includes(left),
  startsWith: (left, right) => left.startsWith(right),
}
const holds = (value: any, operator: string, given: any) =>
  operator === 'exists'
    ? (value !== undefined) === given
    : [value ?? []].flat().some((item) => tests[operator]!(item, given))

/** How often a pattern matches between two nodes. */
function matches(
  edges: any[],
  { type, undirected, length: [min, extra, kind] }: any,
  from: string,
  to: string,
) {
  const next = (node: string) =>
    edges.flatMap((edge) => {
      if (type !== undefined && edge.type !== type) return []
      if (edge.from === node) return edge.to
      return undirected && edge.to === node ? edge.from : []
    })
  if (kind === 'edge') return next(from).filter((node) => node === to).length
  const levels = [[from]]
  while (levels.length <= min + extra) levels.push([...new Set(levels.at(-1)!.flatMap(next))])
  return Number(levels[kind === 'path' ? 'findIndex' : 'findLastIndex']((level) => level.includes(to)) >= min)
}

test.each([1, 2, 3])('patterns, filters and counts agree with the model, seed %i', async (seed) => {
  const { graph } = await open()
  const values = fc.sample(
    fc.record({ size: small, list: fc.array(small, { maxLength: 3 }) }, { requiredKeys: [] }),
    { seed, numRuns: ids.length },
  )
  const puts = ids.map(
    (each, index) => ({ op: 'put', id: each, type: 'xy'[index % 2], properties: values[index] }) as const,
  )
  const edgeList = fc.sample(fc.record({ op: fc.constant('link'), from: id, type: edgeType, to: id }), {
    seed,
    numRuns: 24,
  })
  graph.update([...puts, ...edgeList])
  graph.update([{ op: 'delete', id: 'n8' }])
  const stored = [...new Map(edgeList.map((edge) => [JSON.stringify(edge), edge])).values()]
  fc.assert(
    fc.property(
      fc.array(links, { maxLength: 3 }),
      fc.array(filters, { maxLength: 3 }),
      fc.nat(4),
      (given, where, mode) => {
        const types = mode === 0 ? ['x'] : undefined
        const nodes = puts
          .slice(0, 8)
          .filter(({ type }) => types?.includes(type!) ?? true)
          .map((put) => Object.assign({ id: put.id, title: put.id, type: put.type }, put.properties))
        const edges = stored.filter(({ from, to }) =>
          [from, to].every((end) => nodes.some((node) => node.id === end)),
        )
        const expected = nodes
          .flatMap((a) => nodes.flatMap((b) => nodes.map((c): any => ({ a, b, c }))))
          .filter((row) =>
            where.every(([name, [field, operator, value]]) => holds(row[name][field], operator, value)),
          )
          .map((row) => [
            row.a.id,
            row.b.id,
            row.c.id,
            given.reduce(
              (count, link) => count && count * matches(edges, link, row[link.from].id, row[link.to].id),
              1,
            ),
          ])
          .filter((row) => row[3] > 0)
        const patterns = given.map(({ length: [min, extra, kind], ...link }, index): any =>
          Object.assign(
            link,
            kind !== 'edge' && { hops: [min, min + extra] },
            kind === 'path' && { shortest: `p${index}` },
          ),
        )
        const query = {
          match: [...patterns, { node: 'a' }, { node: 'b' }, { node: 'c' }],
          where: where.map(
            ([name, [field, operator, value]]) => [`${name}.${field}`, operator, value] as const,
          ),
          select: ['a', 'b', 'c', 'count(*)'],
          order: ['a', 'b', 'c'],
          limit: 1_000,
        }
        expect(graph.query(query, types).rows.map(Object.values)).toEqual(expected)
      },
    ),
    { seed, numRuns: 300 },
  )
})

test('selective queries take few steps however they are written, and pages by a property are exact', async () => {
  const { graph } = await open()
  const nodes = Array.from({ length: 2_200 }, (_, n) => ({
    op: 'put' as const,
    id: `n${n}`,
    properties: { code: `C${n}`, zone: n % 2, score: n < 2_150 ? (n * 7) % 500 : null },
  }))
  graph.update([
    ...nodes,
    ...nodes.map((node) => ({ op: 'link', from: node.id, type: 'in', to: 'n0' }) as const),
    { op: 'link', from: 'n3', type: 'rare', to: 'n4' },
  ])
  const engine = new QueryEngine(graph.index.database)
  const run = (query: object, steps = 60) =>
    engine
      .run({ match: [{ node: 'a' }], select: ['a'], ...query }, undefined, { steps, ms: 60_000 })
      .rows.map(({ a }) => a)
  const odd = ['a.zone', '=', 1]
  for (const [pattern, ...where] of [
    [{ node: 'a' }, odd, ['a.title', '=', 'n3']],
    [{ node: 'a' }, ['a.code', '>', 'C299'], ['a.code', '<', 'C30']],
    [{ from: 'a', to: 'b', hops: [1, 4] }, odd, ['b.code', '=', 'C4']],
    [{ from: 'a', to: 'b' }, ['b', '=', 'n0'], ['a.code', '=', 'C3']],
    [{ from: 'a', to: 'b', type: 'in', undirected: true }, ['b', '=', 'n0'], ['a.code', '=', 'C3']],
    [{ from: 'a', to: 'b', undirected: true }, odd, ['b.code', '=', 'C4']],
    [{ from: 'a', to: 'b', type: 'rare' }, odd],
  ])
    for (const order of [where, where.toReversed()])
      expect(run({ match: [pattern], where: order })).toEqual(['n3'])

  const ascending = nodes
    .toSorted((a, b) => (a.properties.score ?? -1) - (b.properties.score ?? -1))
    .map((node) => node.id)
  expect(run({ order: ['-a.score'], limit: 10 })).toEqual(ascending.toReversed().slice(0, 10))
  expect(run({ where: [['a.score', 'exists', true]], order: ['a.score'], limit: 10 })).toEqual(
    ascending.slice(50, 60),
  )
  const pages = (order: string) =>
    [0, 999, 1_998].flatMap((offset) => run({ order: [order], limit: 999, offset }, 9_999))
  expect([pages('a.score'), pages('-a.score')]).toEqual([ascending, ascending.toReversed()])
  graph.update([{ op: 'put', id: 'n5', properties: { score: [1] } }])
  expect(run({ order: ['-a.score'], limit: 1 }, 9_999)).toEqual(['n5'])
  expect(() => run({ select: ['sum(a.code)'] })).toThrow(fault('query-invalid'))
})

test('a reused lookup gives the rows of a newly compiled one, while the graph changes', async () => {
  const { graph } = await open()
  const value = fc.oneof(small, fc.constantFrom('1', 'n', 'n1'))
  const field = fc.constantFrom('a.size', 'a.code', 'a.title')
  const filter = fc.oneof(
    fc.tuple(field, fc.constantFrom('=', '>=', 'startsWith'), value),
    fc.tuple(field, fc.constant('exists'), fc.boolean()),
    fc.tuple(field, fc.constant('='), fc.record({ field })),
  )
  const queries = fc.record({
    where: fc.array(filter, { maxLength: 2 }),
    select: fc.constantFrom(['a'], ['a.size']),
    order: fc.constantFrom([], [], ['-a.size']),
    limit: fc.constantFrom(2, 100),
    offset: fc.nat(1),
  })
  const properties = fc.record({ size: fc.oneof(value, fc.constant(null), fc.array(small)), code: value })
  const cases = fc.sample(fc.tuple(queries, id, properties), { seed: 1, numRuns: 1_500 })
  for (const [index, [given, changed, values]] of cases.entries()) {
    if (index % 20 === 0) graph.update([{ op: 'put', id: changed, properties: values }])
    const query = { match: [{ node: 'a' }], ...given }
    const pattern = new Pattern(query, undefined)
    const { database } = graph.index
    const { sql, valuesFor } = new Compiler(
      pattern,
      new Planner(database, new NodeCounts(database), pattern),
    ).compile()
    const { rows } = graph.query(query)
    const expected = database.column(sql, ...valuesFor(pattern)).slice(0, given.limit)
    expect([query, rows.map((row) => row['a'] ?? JSON.stringify(row['a.size']))]).toEqual([
      query,
      expected.map((each) => each ?? 'null'),
    ])
  }
})
