// An import keeps what a table says.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { folderWith, open } from './support.ts'

test.each([
  [
    ['52.3080997467041', '-53.333333333333336', '12.345'],
    [52.3080997467041, -53.333333333333336, 12.345],
  ],
  [
    ['12.345', '7', '007'],
    ['12.345', 7, '007'],
  ],
  [
    ['12.345', '1.5', '1.234.567'],
    ['12.345', 1.5, '1.234.567'],
  ],
  [
    ['0.12345678901234567891', '4000123412341234'],
    ['0.12345678901234567891', '4000123412341234'],
  ],
])('the column %j becomes %j', async (cells, values) => {
  const device = await open()
  await device.import(
    folderWith({ 'masts.csv': `id,value\n${cells.map((cell, row) => `m${row},${cell}\n`).join('')}` }),
  )
  expect(cells.map((_, row) => device.graph.get(`m${row}`).properties.value)).toEqual(values)
})

test('rows that connect the same nodes are reported', async () => {
  const files = {
    'firms.csv': 'id\nmill\ncafe\n',
    'payments.csv': 'from,to,amount\ncafe,mill,1\ncafe,mill,2\nmill,cafe,3\n',
  }
  expect((await (await open()).import(folderWith(files))).notes).toEqual([
    {
      file: 'payments.csv, record 2',
      note: expect.stringContaining('1 in all, such as "related" from "cafe" to "mill"'),
    },
  ])
})

const imported = async (files: Record<string, string>, options = {}) => {
  const [device, folder] = [await open('laptop'), folderWith(files)]
  return { ...device, folder, report: await device.import(folder, undefined, options) }
}

test.each([
  ['007', 'has a leading zero'],
  ['n/a', 'is not a number'],
  ['4000123412341234', 'has more digits'],
])('a column of numbers with %s is reported with the cause', async (cell, cause) => {
  const { report } = await imported({ 'a.csv': `id,value\na,1.5\nb,${cell}\nc,1e-05\n` })
  expect(report.notes).toEqual([
    {
      file: 'a.csv',
      note: expect.stringContaining(`numbers (2) and text (1): "${cell}" in record 2 ${cause}`),
    },
  ])
})

test('edges as nodes keep identical rows, also when the import is repeated', async () => {
  const options = { edgesAsNodes: true }
  const device = await imported(
    { 'a.csv': 'from,to,type,amount\ncafe,mill,paid,5\ncafe,mill,paid,5\ncafe,mill,paid,7\n' },
    options,
  )
  expect(await device.import(device.folder, undefined, options)).toMatchObject({
    added: 0,
    updated: 0,
    edges: 0,
    problems: [],
  })
  const match = [
    { from: 'a', to: 'p' },
    { from: 'p', to: 'b' },
  ]
  expect(device.graph.query({ match, select: ['a', 'b', 'sum(p.amount)'] }).rows).toEqual([
    { a: 'cafe', b: 'mill', 'sum(p.amount)': 17 },
  ])
})

test('a plain list creates its ends, but not beside other nodes, and a later list reports what it replaces', async () => {
  const device = await imported({ 'a.csv': '\ufeffSource;Target;km\r\n007;7;1\r\n' })
  expect(device.graph.edges()).toEqual([{ from: '007', type: 'related', to: '7', properties: { km: 1 } }])
  device.put('note')
  expect(
    await device.import(folderWith({ 'b.csv': 'source,target,km\n007,7,2\nnote,typo,3\n' })),
  ).toMatchObject({
    added: 0,
    problems: [{ file: 'b.csv, record 2' }],
    notes: [{ note: expect.stringContaining('replace the values of stored edges (1 in all') }],
  })
})

test('the headers of Neo4j and Gremlin declare IDs, labels and types', async () => {
  const { graph, report } = await imported({
    'films.csv':
      'filmId:ID(Film),title,year:int,:LABEL,x:IGNORE\n1,1917,2019.0,Film;Drama,x\n2,Late,soon,Film,x\n',
    'firms.csv': ':ID(Firm),name\n1,Mill\n',
    'made.csv': ':START_ID(Firm),roles:string[],:END_ID(Film),:TYPE\n1,a;b,1,MADE\n',
    'ports.csv': '~ID;~Label;type:String;lat:Double(single);open:Bool\r\n7;port;sea;12.345;TRUE\r\n',
    'routes.csv': '~id,~from,~to,~label,name\ne1,7,7,route,loop\n',
  })
  expect(report.problems).toEqual([
    { file: 'films.csv, record 2', problem: expect.stringContaining('declared as int') },
  ])
  expect(
    ['Film/1', '7'].map((id) => graph.get(id)).map(({ type, tags, properties }) => [type, tags, properties]),
  ).toEqual([
    ['Film', ['Drama'], { filmId: '1', title: '1917', year: 2019 }],
    ['port', [], { type: 'sea', lat: 12.345, open: true }],
  ])
  expect([...graph.edges({ to: 'Film/1' }), ...graph.edges({ to: '7' })]).toEqual([
    { from: 'Firm/1', type: 'MADE', to: 'Film/1', properties: { roles: ['a', 'b'] } },
    { from: '7', type: 'route', to: '7', properties: { id: 'e1', name: 'loop' } },
  ])
})

test('a declared integer may have an exponent unless digits are lost, and an empty file is named', async () => {
  const { graph, report } = await imported({
    'a.csv': ':ID,n:int\na,1.815E+03\nb,1.23E+11\nc,1.25E+01\n',
    'b.csv': '\r\n',
  })
  expect([graph.get('a').properties, report.problems.map(({ problem }) => problem)]).toEqual([
    { n: 1_815 },
    [expect.stringContaining('1.23E+11'), expect.stringContaining('1.25E+01'), 'it is empty'],
  ])
})

test('edges as nodes equal their files after corrections, additions and a second file with the same IDs', async () => {
  const [device, folder] = [await open(), folderWith()]
  for (const [file, text] of [
    ['jan.csv', 'id,from,to,amount\n1,a,b,1\n'],
    ['feb.csv', 'id,from,to,amount\n1,c,d,2\n'],
    ['jan.csv', 'id,from,to,amount\n1,b,c,1\n'],
    ['mar.csv', 'from,to,amount\na,d,3.125\n'],
    ['mar.csv', 'from,to,amount\na,d,3.125\na,d,4.5\n'],
  ] as const) {
    writeFileSync(join(folder, file), text)
    await device.import(join(folder, file), undefined, { edgesAsNodes: true })
  }
  const otherYear = folderWith({ 'jan.csv': 'id,from,to,amount\n1,a,b,9\n' })
  expect((await device.import(otherYear, undefined, { edgesAsNodes: true })).problems).toEqual([])
  const match = [
    { node: 'p', type: 'related' },
    { from: 'a', to: 'p' },
    { from: 'p', to: 'b' },
  ]
  const { rows } = device.graph.query({ match, select: ['a', 'b', 'p.amount'], order: ['p.amount'] })
  expect(rows.map((row) => Object.values(row).join())).toEqual([
    'b,c,1',
    'c,d,2',
    'a,d,3.125',
    'a,d,4.5',
    'a,b,9',
  ])
})

test('repeated imports keep edits until their rows change, also when a text becomes a number', async () => {
  const [nodes, edges] = ['id,lat\na,1.125\nb,2.125\nc,3.125\n', 'from,to,km\na,b,1\nb,a,2\n']
  const { graph, folder, ...device } = await imported({ 'nodes.csv': nodes, 'edges.csv': edges })
  graph.update([
    { op: 'unlink', from: 'a', type: 'related', to: 'b' },
    { op: 'link', from: 'b', type: 'related', to: 'a', properties: { km: 9 } },
    { op: 'put', id: 'b', properties: { lat: 7 } },
    { op: 'delete', id: 'c' },
  ])
  writeFileSync(join(folder, 'nodes.csv'), `${nodes}d,4.5\n`)
  const values = () =>
    [...graph.index.nodes(), ...graph.edges()].flatMap(({ properties }) => Object.values(properties))
  for (let round = 0; round < 2; round++) await device.import(folder)
  expect([values(), graph.conflicts()]).toEqual([[1.125, 7, 4.5, 9], []])
  writeFileSync(join(folder, 'edges.csv'), edges.replace('2', '3'))
  await device.import(folder)
  expect(values()).toEqual([1.125, 7, 4.5, 3])
})
