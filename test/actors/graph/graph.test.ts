import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { loadEncryption } from '../../../actors/graph/store/encrypted-connection.ts'
import { contents, fault, filesContaining, open } from './support.ts'

test('applies an update completely or not at all', async () => {
  const { graph, put } = await open()
  expect(() =>
    graph.update([
      { op: 'put', id: 'a' },
      { op: 'link', from: 'a', type: 'cites', to: 'b' },
    ]),
  ).toThrow(fault('graph-node-unknown'))
  expect(graph.list()).toEqual([])
  expect([put('a', 'one'), put('a', 'one'), put('a', 'two')]).toEqual([1, 1, 2])
  expect(() => put('a', 'three', { ifVersion: 1 })).toThrow(fault('version-conflict'))
  for (const fields of [
    { id: '' },
    { text: 5 },
    { text: '\ud800' },
    { tags: 'x' },
    { properties: [] },
    { colour: 1 },
    { attachments: { a: { hash: '../x', size: 1 } } },
  ])
    expect(() => put('a', 'x', fields)).toThrow(fault('graph-update-invalid'))
})

test('reads, compares and restores versions, also of a deleted node', async () => {
  const { graph, put } = await open()
  for (let version = 1; version <= 40; version++) put('a', `🌱 text ${version}`)
  graph.update([
    { op: 'put', id: 'b' },
    { op: 'link', from: 'b', type: 'cites', to: 'a' },
  ])
  graph.update([{ op: 'delete', id: 'a' }], 'editor')
  expect([graph.edges(), await graph.search('text')]).toEqual([[], []])
  expect(graph.history('a')[0]).toMatchObject({ version: 42, author: 'editor' })
  expect(graph.diff('a', 3, 39)).toEqual([{ field: 'text', before: '🌱 text 3', after: '🌱 text 39' }])
  graph.restore('a', 7)
  expect(graph.get('a')).toMatchObject({ text: '🌱 text 7', version: 43 })
  expect(graph.edges()).toHaveLength(1)
})

test('merges an edit from an earlier version once, and undoes a change without losing later ones', async () => {
  const { graph, put } = await open()
  const base = put('a', 'one 🌱 two')
  const second = put('a', '🌱 two', { tags: ['x'] })
  for (let retry = 0; retry < 2; retry++) put('a', 'one 🌱 two three', { base, addTags: ['y'] })
  expect(graph.get('a').text).toBe('🌱 two three')
  for (let retry = 0; retry < 2; retry++) graph.undo(second)
  expect(graph.get('a')).toMatchObject({ text: 'one 🌱 two three', tags: ['y'] })
})

test('undoes consecutive rewrites back to the original text', async () => {
  const { graph, put } = await open()
  const versions = ['original', 'first rewrite', 'something else'].map((text) => put('a', text))
  for (const version of versions.slice(1).toReversed()) graph.undo(version)
  expect(graph.get('a').text).toBe('original')
})

test('rebuilds a damaged index with the same versions, and refuses a second process', async () => {
  const first = await open()
  first.put('a', 'See [[b]]')
  first.put('b', 'target', { properties: JSON.parse('{"__proto__":1}') })
  const expected = [contents(first), first.graph.history('b')]
  await expect(open('laptop', { folder: first.dataFolder })).rejects.toEqual(fault('graph-unavailable'))
  await first.close()
  writeFileSync(join(first.dataFolder, 'index.sqlite'), 'damaged'.repeat(999))
  const second = await open('laptop', { folder: first.dataFolder })
  expect([contents(second), second.graph.history('b')]).toEqual(expected)
  expect(second.graph.edges()).toMatchObject([{ from: 'a', to: 'b' }])
})

test('matches patterns with filters, paths, order and paging', async () => {
  const { graph, put } = await open()
  put('a', '[[b]] #Start', { properties: { year: 2001, done: true, authors: ['x', 'y'] } })
  put('b', '[[c|see]]', { type: 'secret', properties: { year: 2002 } })
  put('c', '[[d]]', { properties: { year: 2003, 'it\'s "odd"': 1 } })
  put('d', '[[a]]', { properties: { year: 'unknown' } })
  const ids = (query: any, types?: string[]) =>
    graph
      .query({ match: [{ node: 'n' }], select: ['n'], order: ['n'], ...query }, types)
      .rows.map(({ n }) => n)
      .join('')
  const filters = [
    ['n.year', '>', 2001, 'bc'],
    ['n.done', '=', true, 'a'],
    ['n.authors', '=', 'y', 'a'],
    ['n.done', 'exists', false, 'bcd'],
    ['n.year', 'in', [2001, 'unknown'], 'ad'],
    ['n.text', 'contains', 'see', 'b'],
    ['n.title', '=', "' OR 1 --", ''],
    ['n.it\'s "odd"', 'exists', true, 'c'],
  ]
  for (const filter of filters) expect(ids({ where: [filter.slice(0, 3)] })).toBe(filter[3])
  const path = {
    match: [
      { node: 's', tag: 'start' },
      { from: 's', to: 'n', hops: [2, 3] },
    ],
  }
  expect([ids(path), ids(path, ['note'])]).toEqual(['cd', ''])
  expect(
    ids({
      match: [
        { node: 's', id: 'c' },
        { from: 'n', to: 's', hops: [1, 2] },
      ],
    }),
  ).toBe('ab')
  expect(
    ids({
      match: [{ from: 's', to: 'n', as: 'e' }],
      where: [
        ['e.alias', '=', 'see'],
        ['s.year', '<', { field: 'n.year' }],
      ],
    }),
  ).toBe('c')
  expect(
    graph.query({ match: [{ node: 'n' }], select: ['n.year'], order: ['-n'], limit: 1, offset: 1 }),
  ).toEqual({ rows: [{ 'n.year': 2003 }], next: 2 })
  for (const query of [{ match: [] }, { select: ['z'] }, { where: [['n', 'like', 1]] }, { limit: -1 }])
    expect(() => ids(query)).toThrow(fault('query-invalid'))
})

test('stops an expensive query and stays usable', async () => {
  const { graph } = await open()
  graph.update(Array.from({ length: 100 }, (_, index) => ({ op: 'put', id: `n${index}` })))
  const match = ['a', 'b', 'c', 'd', 'e', 'f'].map((node) => ({ node }))
  expect(() => graph.query({ match, where: [['f.text', '=', 'absent']] })).toThrow(
    fault('query-too-expensive'),
  )
  expect(graph.list()).toHaveLength(100)
})

test('searches by meaning with an embedder', async () => {
  const embedder = {
    model: 'test',
    embed: async (texts: readonly string[]) =>
      texts.map((text) => Float32Array.from(/dog|puppy/.test(text) ? [1, 0] : [0, 1])),
  }
  const { graph, put } = await open('laptop', { embedder })
  put('pet', 'a dog')
  put('tax', 'a form')
  expect(await graph.search('puppy', { mode: 'vector' })).toMatchObject([{ id: 'pet' }])
  // Replacing a document makes FTS5 write row IDs that a number cannot hold.
  for (let edit = 0; edit < 60; edit++) {
    graph.update([
      { op: 'put', id: 'pet', text: `dog ${edit}` },
      { op: 'put', id: `other ${edit % 20}`, text: `${edit}` },
    ])
    expect(await graph.index.search.embedPending()).toBe(2)
  }
})

test.skipIf(loadEncryption() === undefined)(
  'keeps the index of a protected graph encrypted on disk',
  async () => {
    const options = { passphrase: 'a long passphrase' }
    const first = await open('laptop', options)
    for (const id of ['c', 'b', 'a'])
      first.put(id, `zucchini [[${{ a: 'b', b: 'c', c: 'a' }[id]}]]`, { tags: [id] })
    expect(filesContaining(first.dataFolder, 'zucchini')).toEqual([])
    expect(readdirSync(first.dataFolder)).toContain('index.encrypted.sqlite')
    await first.close()

    const { graph, warnings } = await open('laptop', { ...options, folder: first.dataFolder })
    const { rows } = graph.query({
      match: [
        { node: 'from', tag: 'a' },
        { from: 'from', to: 'to', hops: [2, 2] },
      ],
      select: ['to'],
    })
    expect([rows, (await graph.search('zucchini')).length, warnings]).toEqual([[{ to: 'c' }], 3, []])
  },
)
