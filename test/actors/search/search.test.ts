// Full-text search in many scripts, transactions, and the bookkeeping of vectors.
import { DatabaseSync } from 'node:sqlite'
import fc from 'fast-check'
import { openSearchIndex } from 'troupe/search'
import { expect, test, vi } from 'vitest'

const ids = (hits) => hits.map(({ id }) => id)
const samples = [
  ['The cache is leaking memory', 'memory LEAKS'],
  ['Un cafe\u0301 à Łódź', 'café lodz'],
  ['Die Straße', 'STRASSE'],
  ['Ёлка в Москве', 'елка'],
  ['Η οδός', 'ΟΔΟΣ'],
  ['İstanbul ılık', 'istanbul ILIK'],
  ['我们使用SQLite数据库', '数据 sqlite'],
  ['吾輩は猫である', '猫'],
  ['サーバーを再起動', 'ｻｰﾊﾞｰ'],
  ['서울에서 만나요', '서울'],
  ['ฉันชอบกินข้าวผัด', 'ข้าว'],
  ['هذا كِتَاب', 'كتاب'],
  ['שָׁלוֹם עולם', 'שלום'],
  ['यह किताब है', 'किताब'],
  ['launch🚀', '🚀'],
]
const corpus = await openSearchIndex()
corpus.putAll(samples.map(([text]) => ({ id: text, text })))

test.each(samples)('finds only %j with %j', async (text, query) => {
  expect(await corpus.search(query)).toMatchObject([{ id: text, snippet: text }])
})

test('treats any query as text', () => {
  const unit = fc.constantFrom(
    '"',
    '*',
    '(',
    ':',
    '-',
    '^',
    "'",
    '\0',
    '\ud800',
    ' OR ',
    ' NOT ',
    'NEAR',
    '＂',
  )
  const property = fc.property(
    fc.string({ unit }),
    (query) => corpus.searchText(query, { prefix: true }).length === 0,
  )
  fc.assert(property, { seed: 1 })
  expect(() => corpus.searchText('x'.repeat(5_000))).toThrow(/4096/)
  expect(() => corpus.searchText('x', { limit: -1 })).toThrow('limit must be a whole number from 0')
})

test('ranks, filters, pages and excerpts', async () => {
  using index = await openSearchIndex()
  index.put({ id: 'body', text: `${'filler '.repeat(200)}full disk`, scope: 'a', data: { n: 1 } })
  index.put({ id: 'title', title: 'Disk full', text: 'Remove logs', scope: 'b' })
  expect(ids(index.searchText('disk'))).toEqual(['title', 'body'])
  expect(ids(index.searchText('disk', { offset: 1 }))).toEqual(['body'])
  expect(ids(index.searchText('"full disk"'))).toEqual(['body'])
  expect(ids(index.searchText('rem', { prefix: true }))).toEqual(['title'])
  expect(ids(index.searchText('logs zebra', { match: 'any' }))).toEqual(['title'])
  const snippet = expect.stringMatching(/^…filler.*full disk$/)
  expect(index.searchText('disk', { scope: 'a' })).toMatchObject([{ data: { n: 1 }, snippet }])
  index.put({ id: 'body', text: 'changed' })
  index.remove('title')
  expect([index.searchText('disk'), index.size]).toEqual([[], 1])
})

test("joins the caller's transaction and leaves its database open", async () => {
  using database = new DatabaseSync(':memory:')
  const index = await openSearchIndex({ database })
  index.put({ id: 'kept', text: 'running' })
  database.exec('BEGIN')
  index.put({ id: 'undone', text: 'running' })
  database.exec('ROLLBACK')
  expect(() => index.putAll([{ id: 'partial', text: 'running' }, { id: 'bad' }])).toThrow(
    /its text is missing/,
  )
  index.close()
  const reopened = await openSearchIndex({ database, stemming: false })
  expect(ids(reopened.searchText('runn', { prefix: true }))).toEqual(['kept'])
})

test('keeps vectors current through edits, failures and a change of model', async () => {
  using database = new DatabaseSync(':memory:', { allowExtension: true })
  const vectors = (texts) => texts.map((text) => new Float32Array(/cat|kitten/.test(text) ? [1, 0] : [0, 1]))
  const [embed, onEmbedderError] = [vi.fn<any>(vectors), vi.fn<any>()]
  const index = await openSearchIndex({ database, embedder: { model: 'a', embed }, onEmbedderError })
  index.putAll([
    { id: 'edited', text: 'cat' },
    { id: 'long', text: `${'word '.repeat(900)}cat`, scope: 'pets' },
  ])
  embed.mockRejectedValueOnce(new Error('down')).mockRejectedValueOnce(new Error('down'))
  await expect(index.embedPending()).rejects.toThrow('down')
  expect(ids(await index.search('word'))).toEqual(['long'])
  expect(onEmbedderError).toHaveBeenCalledOnce()

  embed.mockImplementationOnce((texts) => {
    index.put({ id: 'edited', text: 'dog' })
    return vectors(texts)
  })
  await index.embedPending()
  expect(await index.search('kitten')).toMatchObject([{ id: 'long', similarity: 1 }])
  expect(await index.search('kitten', { scope: 'other' })).toEqual([])
  index.put({ id: 'edited', text: 'dog', data: 1 })
  expect(await index.embedPending()).toBe(0)
  const changed = await openSearchIndex({ database, embedder: { model: 'b', embed } })
  expect(await changed.embedPending()).toBe(2)
})

test.each([true, false])('tells C++ and C# from C (stemming: %s)', async (stemming) => {
  using index = await openSearchIndex({ stemming })
  const texts = { plus: 'Modern C++17 code', sharp: 'Über C#.', plain: 'Vitamin C code', other: 'cats' }
  index.putAll(Object.entries(texts).map(([id, text]) => ({ id, text })))
  const found = (query: string, prefix = false) =>
    index
      .searchText(query, { prefix })
      .map(({ id }) => id)
      .toSorted()
      .join()
  expect([found('C++'), found('c++', true), found('C#'), found('"modern C++"'), found('c')]).toEqual([
    'plus',
    'plus',
    'sharp',
    'plus',
    'plain,plus,sharp',
  ])
})

test('a common first letter finds every match, titles first and then the newest', async () => {
  using index = await openSearchIndex({ stemming: false })
  index.put({ id: 'title', title: 'Green apples', text: 'and pears', scope: 'fruit' })
  const keys = Array.from({ length: 600 }, (_, number) => String(number))
  index.putAll([...keys.map((id) => ({ id, text: `about ${id}` })), { id: 'none', text: 'banana' }])
  const found = (options: object) => index.searchText('a', { prefix: true, ...options }).map(({ id }) => id)
  expect(found({ limit: 1_000 })).toEqual(['title', ...keys.toReversed()])
  expect([
    found({ offset: 1, limit: 1 }),
    found({ scope: 'fruit' }),
    found({ filter: (id: string) => id === '3' }),
  ]).toEqual([['599'], ['title'], ['3']])
})
