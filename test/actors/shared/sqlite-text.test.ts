// Text with U+0000 comes back whole from everything that keeps it in SQLite, also on Node.js 24.7.
import { DatabaseSync } from 'node:sqlite'
import fc from 'fast-check'
import { openSearchIndex } from 'troupe/search'
import { expect, test, vi } from 'vitest'
import { escaped, escapedResult, unescaped } from '../../../actors/shared/sqlite-text.ts'
import { Budget, shortLimits } from '../../../actors/graph/query/budget.ts'
import { QueryEngine } from '../../../actors/graph/query/engine.ts'
import { open } from '../graph/support.ts'
import { project } from '../pipelines/fixtures.ts'

const texts = ['a\0b', 'a\0c', '\u0001"x"', 'z']

test.for(['UTF-8', 'UTF-16'])('any value of a database in %s', (encoding) => {
  using database = new DatabaseSync(':memory:')
  database.exec(`PRAGMA encoding = '${encoding}'`)
  const select = database.prepare(`SELECT ${escaped('?1')} AS value`)
  const text = fc.string({ unit: fc.constantFrom('\0', '\u0001', '"', '\\', 'a', 'ё', '🚀') })
  const value = fc.oneof(text, fc.integer(), fc.constant(null), fc.uint8Array({ minLength: 1 }))
  fc.assert(fc.property(value, (one) => void expect(unescaped(select.get(one).value)).toEqual(one)))
})

test('an escaped result keeps its order, and evaluates each value once', () => {
  using database = new DatabaseSync(':memory:')
  let calls = 0
  database.function('counted', (value) => `${value} ${++calls}`)
  const select = `SELECT counted(value) FROM json_each('[1, 3, 2]') ORDER BY value DESC LIMIT -1 OFFSET 0`
  const rows = database.prepare(escapedResult(select, 1)).all()
  expect([rows.map(({ ...row }) => Object.values(row)[0][0]), calls]).toEqual([['3', '2', '1'], 3])
})

test("escaping does not add to the cost of a graph's query", async () => {
  const { graph } = await open('laptop')
  graph.update(
    Array.from({ length: 200 }, (_, index) => ({
      op: 'put',
      id: `n${index}`,
      title: `t${index}`,
      text: 'x'.repeat(100),
    })),
  )
  const engine = new QueryEngine(graph.index.database)
  const count = (select, order, limits) =>
    engine.run({ match: [{ node: 'n' }], select, order, limit: 5 }, undefined, { ...shortLimits, ...limits })
      .rows.length
  using measure = vi.spyOn(Budget.prototype, 'measure')
  expect(count(['n', 'n.text'], ['-n.text'], {})).toBe(5)
  expect(measure).toHaveBeenCalledTimes(200)
  expect(count(['n.title', 'count(*)'], ['n.title'], { steps: 50 })).toBe(5)
})

test("a pipeline's source, and a sink whose column changes its type", async () => {
  const { read, write } = project()
  const table = { path: 'a.sqlite', table: 't' }
  const rows = texts.map((id) => ({ id, note: id }))
  await write({ ...table, mode: 'upsert', key: ['id'] }, [{ id: 'n', note: 1 }])
  await write({ ...table, mode: 'upsert', key: ['id'] }, rows)
  expect((await read(table)).rows).toEqual([{ id: 'n', note: '1' }, ...rows])
})

test('a search index', async () => {
  const index = await openSearchIndex()
  const documents = texts.map((text) => ({ id: text, title: text, text: `word ${text}`, scope: text }))
  index.putAll(documents)
  expect(texts.map((id) => index.get(id))).toMatchObject(documents)
  expect((await index.search('word')).map(({ id }) => id).toSorted()).toEqual(texts.toSorted())
  index.close()
})

test.for([undefined, 'a long enough passphrase'])('a graph (passphrase: %s)', async (passphrase) => {
  const { graph } = await open('laptop', { ...(passphrase && { passphrase }) })
  const notes = texts.map((text, index) => ({ id: `n${index}`, title: text, text }))
  graph.update(notes.map((note) => ({ op: 'put', ...note })))
  const rowsOf = (select, order = []) => graph.query({ match: [{ node: 'n' }], select, order }).rows
  expect(notes.map(({ id }) => graph.index.get(id))).toMatchObject(notes)
  expect(
    graph
      .list({})
      .map(({ title }) => title)
      .toSorted(),
  ).toEqual(texts.toSorted())
  expect(rowsOf(['n.title', 'n.text'], ['-n.text']).map(Object.values)).toEqual(
    texts
      .toSorted()
      .toReversed()
      .map((text) => [text, text]),
  )
  expect(rowsOf(['min(n.text)', 'max(n.title)', 'count(distinct n.text)']).map(Object.values)).toEqual([
    ['\u0001"x"', 'z', 4],
  ])
})
