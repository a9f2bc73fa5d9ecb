import { join } from 'node:path'
import { expect, test } from 'vitest'
import { contents, fault, folderWith, open, vault } from './support.ts'

test('imports a vault, names bad files and adds nothing the second time', async () => {
  const device = await open()
  const { graph } = device
  const folder = folderWith({ ...vault, 'bad.md': '---\na: [\n---\n', 'binary.md': Buffer.from([1, 0, 2]) })
  expect(await device.import(folder)).toMatchObject({
    added: 6,
    problems: [{ file: 'binary.md' }],
    notes: [{ file: 'bad.md', note: expect.stringContaining('kept as text') }],
  })
  expect(graph.get('Soup')).toMatchObject({ title: 'Tomato soup', tags: ['food', 'winter'] })
  expect(
    graph
      .edges()
      .map(({ from, to }) => `${from}>${to}`)
      .toSorted(),
  ).toEqual([
    'Soup>garden/Tomatoes',
    'Soup>images/pot.png',
    'garden/Tomatoes>Soup',
    'Заметка>garden/Tomatoes',
    '東京>Заметка',
  ])
  expect(graph.edges({ to: 'Soup' })[0]?.properties).toEqual({ heading: 'Steps', alias: 'the soup' })
  expect([
    await graph.search('天気'),
    graph.list({ tag: '旅行' }),
    graph.list({ tag: 'code' }),
  ]).toMatchObject([[{ id: '東京' }], [{ id: '東京' }], []])
  const version = device.put('Soup', 'edited in the graph')
  expect(await device.import(folder)).toMatchObject({ added: 0, updated: 0, unchanged: 6 })
  expect(graph.version).toBe(version)
})

test.each(['notes', 'graph.json', 'graph.csv'])('imports the export %s back whole', async (name) => {
  const [source, copy] = [await open(), await open()]
  await source.import(folderWith(vault))
  const file = source.graph.storeFile(Buffer.from('attached'))
  for (const text of ['../outside', '/root', 'soup', '=1+1', "'=x", ' padded ', '007', 'e\u0301', '#tag'])
    source.put(text, `---\r\n${text}\n---\n"`, {
      type: text,
      title: text,
      tags: [text],
      properties: { [text]: [text, null], title: 1, id: {}, tags: '' },
      attachments: { [text]: file },
    })
  source.put('rule', '---\na: 1\n---\n')
  source.graph.update([{ op: 'link', from: 'Soup', type: 'needs', to: '007', properties: { from: 2 } }])
  const path = join(folderWith(), name)
  await source.export(path)
  expect((await copy.import(path)).problems).toEqual([])
  expect(contents(copy)).toEqual(contents(source))
  expect(copy.graph.readFile(file.hash).toString()).toBe('attached')
  expect(await source.import(path)).toMatchObject({ added: 0, updated: 0, edges: 0 })
  await expect(source.export(path)).rejects.toEqual(fault('export-failed'))
})

test('reads tables as spreadsheets save them, and continues after a bad row', async () => {
  const device = await open()
  const report = await device.import(
    folderWith({
      'edges.csv': 'Source,Target,weight\n1,9007199254740993,2\n1,absent,3\n',
      'places.csv': Buffer.from(
        'Places;;;\r\n\r\nID; Title ;zip;seats\r\n1;Café;0123;40\r\n;;;\r\n;;9;\r\n',
        'latin1',
      ),
      'more.jsonl': '{"id":9007199254740993}\n{broken\n',
    }),
    undefined,
    { encoding: 'windows-1252' },
  )
  expect(report).toMatchObject({ added: 2, edges: 1 })
  expect(report.problems.map(({ file }) => file)).toEqual([
    'more.jsonl, record 2',
    'places.csv, record 2',
    'edges.csv, record 2',
  ])
  expect(device.graph.get('1')).toMatchObject({ title: 'Café', properties: { zip: '0123', seats: 40 } })
})

test('keeps ambiguous numbers as text, leaves out totals and says so', async () => {
  const device = await open()
  const { problems, notes } = await device.import(
    folderWith({
      'sales.csv':
        '```csv\nname;sold;share;price\nTotal;7;0.125;1.5E+03\nTea;1.250;2.50;12,5\nSubtotal;;;\nTotal:;1.257;;EUR 9\n```\n',
      'release.md': '---\ntitle: 1.10\nsold: 1.250\nzip: 0123\nprice: 2.50\nrate: 4.125\nmax: .inf\n---\n',
    }),
  )
  expect(contents(device).map(({ title, properties }) => [title, properties])).toEqual([
    ['Tea', { name: 'Tea', sold: '1.250', share: 2.5, price: '12,5' }],
    ['Total', { name: 'Total', sold: 7, share: 0.125, price: 1_500 }],
    ['1.10', { sold: '1.250', zip: '0123', price: 2.5, rate: 4.125, max: '.inf' }],
    ['sales.csv', {}],
  ])
  expect([problems, notes.map(({ note }) => note)]).toEqual([
    [],
    [
      'record 3 ("Subtotal")',
      'record 4 ("Total:")',
      '1.250 in the column "sold"',
      '12,5 in the column "price"',
    ].map((part) => expect.stringContaining(part)),
  ])
})

test('reads JSON and JSON Lines under either extension, and never rounds an ID', async () => {
  const device = await open()
  const { problems } = await device.import(
    folderWith({
      'array.jsonl': '[\n  { "id": "a" },\n  { "id": "b" }\n]\n',
      'commented.jsonl': '// exported today\r\n\r\n{"id":"c"}\r\n{broken\r\n',
      'empty.json': '\n',
      'lines.json': '{"id":"d"}\n{"id":"e"}\n',
      'loose.json': '[{ "id": 9007199254740993 },]',
    }),
  )
  expect(contents(device).map(({ id }) => id)).toEqual(['a', 'b', 'c', 'd', 'e'])
  expect(problems).toEqual([
    { file: 'commented.jsonl, record 4', problem: expect.stringContaining('not valid JSON') },
    { file: 'empty.json', problem: 'it is empty' },
    { file: 'loose.json', problem: expect.stringContaining('"id" is too large') },
  ])
})

test('a changed row keeps the title, type and text that it has no column for', async () => {
  const device = await open()
  await device.import(folderWith({ 'a.csv': 'id,title,type,text,age\nada,Ada,person,Notes,36\n' }))
  await device.import(folderWith({ 'b.csv': 'id,age\nada,37\n' }))
  expect(device.graph.get('ada')).toMatchObject({
    title: 'Ada',
    type: 'person',
    text: 'Notes',
    properties: { age: 37 },
  })
  expect(device.graph.conflicts()).toEqual([])
})
