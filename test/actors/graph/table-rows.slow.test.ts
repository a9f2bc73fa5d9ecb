// Which rows of a table are nodes, edges or totals, and what several tables give one node.
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { renameNode } from '../../../actors/graph/files/rename.ts'
import { contents, fault, folderWith, open } from './support.ts'

async function imported(files: Record<string, string>, options = {}) {
  const [device, folder] = [await open('laptop'), folderWith(files)]
  const load = (path = '') => device.import(join(folder, path), undefined, options)
  const save = (file: string, text: string) => {
    writeFileSync(join(folder, file), text)
    return load(file)
  }
  const ids = () => contents(device).map(({ id }) => id)
  return { ...device, root: folder, load, save, ids, report: await load() }
}

function moved(folder: string) {
  const target = join(folderWith(), 'moved')
  renameSync(folder, target)
  onTestFinished(() => renameSync(target, folder))
  return target
}

const noteWith = (text: string) => expect.objectContaining({ note: expect.stringContaining(text) })

test('tables with the same IDs add to one node, and an emptied cell removes only its own value', async () => {
  const { graph, report, save } = await imported({
    'a.csv': 'id,age,city,tags\nada,36,Rome,poet\n',
    'b.csv': 'id,city,pay\nada,Rome,5\n',
  })
  const properties = () => graph.get('ada').properties
  expect([report.problems, properties()]).toEqual([[], { age: 36, city: 'Rome', pay: 5 }])
  const { notes } = await save('c.csv', 'id,age,city,desk\nada,37,,4\n')
  expect([notes, properties()]).toEqual([
    [noteWith('"age" of "ada"')],
    { age: 37, city: 'Rome', pay: 5, desk: 4 },
  ])
  await save('b.csv', 'id,city\nada,\n')
  await save('c.csv', 'id,desk\nada,4\n')
  expect([properties(), graph.get('ada').tags, graph.conflicts()]).toEqual([
    { age: 36, city: 'Rome', desk: 4 },
    ['poet'],
    [],
  ])
})

test('a table keeps the properties of a note, and of an export beside it', async () => {
  const device = await imported({ 'ada.md': '---\nage: 36\n---\nText' })
  await device.save('pay.csv', 'id,pay\nada,5\n')
  const folder = folderWith()
  await device.export(join(folder, 'all.csv'))
  writeFileSync(join(folder, 'desks.csv'), 'id,desk\nada,4\n')
  await device.import(join(folder, 'desks.csv'))
  expect(device.graph.get('ada')).toMatchObject({ text: 'Text', properties: { age: 36, pay: 5, desk: 4 } })
})

test('tables of one import that contradict each other are reported, each time', async () => {
  const { graph, report, load } = await imported({
    'firms.csv': 'id,name\n1,Mill\n',
    'people.csv': 'id,name\n1,Ada\n',
  })
  for (const { problems } of [report, await load()])
    expect(problems).toEqual([
      { file: 'people.csv, record 1', problem: expect.stringContaining('appears twice') },
    ])
  expect(graph.get('1').title).toBe('Mill')
})

test('a moved folder keeps edits, deletions and removed edges, and its later changes apply', async () => {
  const device = await imported({ 'n.csv': 'id,age\na,1\nb,2\nc,3\n', 'e.csv': 'from,to\na,b\n' })
  device.graph.update([
    { op: 'put', id: 'a', properties: { age: 9 } },
    { op: 'delete', id: 'c' },
    { op: 'unlink', from: 'a', type: 'related', to: 'b' },
  ])
  const [before, folder] = [contents(device), moved(device.root)]
  await device.import(folder)
  expect([contents(device), device.graph.conflicts()]).toEqual([before, []])
  for (const [cell, properties] of [
    ['', {}],
    ['2', { age: 2 }],
  ] as const) {
    writeFileSync(join(folder, 'n.csv'), `id,age\nb,${cell}\n`)
    await device.import(folder)
    expect(device.graph.get('b').properties).toEqual(properties)
  }
})

test('a renamed node is not imported again', async () => {
  const { graph, load, ids } = await imported({ 'n.csv': 'id\na\nb\n', 'e.csv': 'from,to\na,b\nb,a\n' })
  graph.transact((transaction) => transaction.move('a', 'z'))
  expect([(await load()).problems, ids(), graph.edges().length]).toEqual([[], ['b', 'z'], 2])
})

test.each([
  ['e.csv', 'id,source,target\ne1,a,b\na,,b\n'],
  ['e.csv', 'id,source,target\ne1,a,b\na,,\n'],
  ['e.csv', 'label,from,to\nx,a,b\na,b,\n'],
  ['e.csv', 'id,name,from,to\n,,a,b\na,,b,\n'],
  ['e.csv', '~id,~from,~to\ne1,a,b\na,,b\n'],
  ['e.json', '[{"id":"e1","source":"a","target":"b"},{"id":"a","target":"b"}]'],
  ['e.json', '{"edges":[{"name":"x","source":"a","target":"b"},{"id":"a"}]}'],
])('an edge with an empty end is a bad row: %s %j', async (file, text) => {
  const device = await imported({ 'n.csv': 'id,age\na,1\nb,2\n' })
  expect((await device.save(file, text)).problems).toEqual([
    { file: `${file}, record 2`, problem: expect.stringContaining('is empty') },
  ])
  expect(contents(device).map(({ properties, edges }) => [properties, edges.length])).toEqual([
    [{ age: 1 }, 1],
    [{ age: 2 }, 0],
  ])
})

test('a table may list nodes and edges apart, but an empty name makes no edge of a node', async () => {
  const { ids, graph, save } = await imported({ 'all.csv': 'id,title,from,to\na,A,,\nb,,,\n,,a,b\n' })
  const { problems } = await save('jobs.csv', 'id,name,from,to\nj1,Cook,a,b\nj2,,b,a\n')
  expect([ids(), graph.edges().length, problems.length]).toEqual([['a', 'b', 'j1'], 1, 1])
})

test('a row with nothing but its ends is an edge, also among nodes that have such columns', async () => {
  const { ids, graph, report } = await imported({
    'mail.csv': 'id,title,from,to\na,A,ada,bob\nb,B,,\n,,a,b\n',
  })
  expect([ids(), graph.edges().length, report.problems]).toEqual([['a', 'b'], 1, []])
  expect(report.notes).toContainEqual(noteWith('are edges'))
})

test.each([
  ['source,target,from,to\na,b,2020,2021\n', { from: '2020', to: '2021' }],
  ['source,target,from,to\na,b,2020,\n', { from: '2020' }],
  ['from,source,target\n2020,a,b\n', { from: '2020' }],
  ['from,to,source,target\na,b,web,all\n', { source: 'web', target: 'all' }],
])('the first whole pair of %j names the ends', async (text, properties) => {
  const { graph } = await imported({ 'e.csv': text })
  expect(graph.edges()).toEqual([{ from: 'a', type: 'related', to: 'b', properties }])
})

test.each([
  ['name,sales\nShell,380\nBP,240\nTotal,260\n', ['BP', 'Shell', 'Total']],
  ['name,country\nShell,GBR\nTotal,FRA\n', ['Shell', 'Total']],
  ['name\nShell\nTotal\n', ['Shell', 'Total']],
  ['name,sales,share\nShell,380,3\nBP,240,5\nTotal,620,4\n', ['BP', 'Shell']],
  ['name,sales\nShell,380\nTotal,260\nTotal,640\n', ['Shell', 'Total']],
  ['name;sales\nShell;1.380,50 €\nBP;240\nSumme;1.620,50 €\n', ['BP', 'Shell']],
  ['name,sales\nShell,380\nTotal,=SUM(B2:B2)\n', ['Shell']],
])('the last row of %j is a total only if it adds up', async (text, expected) => {
  const { ids, report } = await imported({ 'firms.csv': text })
  expect([ids(), report.problems, report.notes]).toEqual([
    expected,
    [],
    expect.arrayContaining([noteWith('total')]),
  ])
})

test.each([
  ['python', ['3.9', '3.10', '3.1'], ['3.9', '3.10', '3.1']],
  ['python', ['3.9', '3.10', '3.11', '3'], ['3.9', '3.10', '3.11', '3']],
  ['apiVersion', ['1.20', '1.21'], ['1.20', '1.21']],
  ['go', ['1.20', '1.21.3'], ['1.20', '1.21.3']],
  ['version', ['1.0', '2.5'], [1, 2.5]],
  ['price', ['3.90', '3.10', '12.00'], [3.9, 3.1, 12]],
  ['price', ['2.5', '2.50', '3.10'], [2.5, 2.5, 3.1]],
])('the column %s with %j becomes %j', async (name, cells, values) => {
  const device = await imported({
    'a.csv': `id,${name}\n${cells.map((cell, row) => `n${row},${cell}\n`).join('')}`,
  })
  expect(contents(device).map(({ properties }) => properties[name])).toEqual(values)
})

test('the import and the query say that a.version is not the column', async () => {
  const { graph, report } = await imported({ 'a.csv': 'id,version\na,beta\n' })
  const select = (field: string) => graph.query({ match: [{ node: 'n' }], select: [field] })
  expect(report.notes).toEqual([noteWith('a.properties.version')])
  expect(select('n.version').warning).toContain('n.properties.version')
  expect(select('n.properties.version')).toEqual({ rows: [{ 'n.properties.version': 'beta' }], next: null })
})

test.each([
  ['=', 'Neo', ['a']],
  ['in', ['One', 7], ['a', 'b']],
  ['contains', '"', []],
  ['startsWith', 'N', ['a', 'c']],
  ['>', 6, ['b']],
  ['!=', 'Neon', ['a', 'b']],
  ['=', { field: 'n.role' }, ['a']],
])('a list on an edge matches %s %j if any item does', async (operator, value, expected) => {
  const { graph } = await open()
  const roles = { a: ['Neo', 'One'], b: [7], c: 'Neon', d: [], e: { x: 'Neo' }, f: [['Neo']] }
  for (const [id, role] of Object.entries(roles))
    graph.update([
      { op: 'put', id, properties: { role: ['One'] } },
      { op: 'link', from: id, type: 'acts', to: id, properties: { role } },
    ])
  const where = [['e.role', operator, value] as const]
  const { rows } = graph.query({ match: [{ from: 'n', to: 'n', as: 'e' }], where, order: ['n'] })
  expect(rows.map(({ n }) => n)).toEqual(expected)
})

test('equal rows of two files are both kept, but not if the first file is gone', async () => {
  const [text, options] = ['from,to,type,amount\na,b,paid,5\n', { edgesAsNodes: true }]
  const device = await imported({ 'jan/pay.csv': text, 'feb/pay.csv': text }, options)
  const amounts = () => contents(device).flatMap(({ properties }) => properties['amount'] ?? [])
  for (const path of ['jan', 'feb/pay.csv', '']) await device.load(path)
  expect([amounts(), device.report.notes]).toEqual([
    [5, 5],
    expect.arrayContaining([noteWith('both are kept')]),
  ])
  const folder = moved(device.root)
  writeFileSync(join(folder, 'jan/pay.csv'), `${text}a,b,paid,6\n`)
  const { problems } = await device.import(folder, undefined, options)
  expect([amounts().toSorted(), problems.length]).toEqual([[5, 5, 6], 2])
  expect(problems[0]?.problem).toContain('may have been moved')
})

test.each([1, 3_000])('an import that is cancelled after %i steps can be continued', async (steps) => {
  const rows = Array.from({ length: 2_500 }, (_, n) => `station ${n},station ${n + 1}\n`)
  const [device, cancel] = [await open(), new AbortController()]
  const folder = folderWith({ 'chain.csv': `source,target\n${rows.join('')}` })
  const progress = (done: number) => done >= steps && cancel.abort()
  await expect(device.import(folder, undefined, { signal: cancel.signal, progress })).rejects.toEqual(
    fault('command-cancelled'),
  )
  expect(device.graph.edges({ limit: 9_999 }).length).toBeLessThan(2_500)
  await device.import(folder)
  expect([device.graph.index.size, device.graph.edges({ limit: 9_999 }).length]).toEqual([2_501, 2_500])
})

test.each([
  'airport,city,state\nLAX,Los Angeles,CA\nBOI,Boise,ID\nDEN,Denver,CO\n',
  'airport,city,state\nBOI,"Boise, Ada",ID\nDEN,Denver,CO\n',
  'state;people\nCA;39\nID;2\nCO;6\n',
])('a value that looks like a key column is no header: %j', async (text) => {
  const { ids, report } = await imported({ 'a.csv': text })
  expect([ids(), report.problems]).toEqual([
    [],
    [{ file: 'a.csv', problem: expect.stringContaining('no header') }],
  ])
})

test.each(['Region,Sales\nNorth,5\n\n', 'Date:,today\nBy:,Ada\n', 'Report,2024\n'])(
  'the lines %j above a header are reported',
  async (above) => {
    const { ids, report } = await imported({ 'a.csv': `${above}Name,Sales\nAnn,3\n` })
    expect([ids(), report.notes]).toEqual([['Ann'], [noteWith('above it were left out')]])
  },
)

test.each(['', 'id,'])('a row with an unknown end does not become a node, under "%sfrom,to"', async (id) => {
  const rows = (to, amount) => `${id}from,to,type,amount\n${id && '1,'}ann,${to},paid,${amount}\n`
  const { graph, report, save } = await imported(
    { 'a.csv': rows('bbo', 100), 'people.csv': 'id\nann\nbob\n' },
    { edgesAsNodes: true },
  )
  const match = [{ node: 'p', type: 'paid' }]
  const paid = () => graph.query({ match, select: ['p.amount'] }).rows.map((row) => row['p.amount'])
  expect([report.problems.length, paid()]).toEqual([1, []])
  await save('a.csv', rows('bob', 100))
  expect((await save('a.csv', rows('bbo', 200))).problems).toHaveLength(1)
  expect([paid(), graph.edges().length]).toEqual([[100], 2])
})

test('rows without IDs that have changed are reported as being there twice', async () => {
  const { save } = await imported({ 'p.csv': 'from,to,amount\na,b,10\n' }, { edgesAsNodes: true })
  expect((await save('p.csv', 'from,to,amount\na,b,10\na,b,20\n')).notes).toEqual([])
  const { notes } = await save('p.csv', 'from,to,amount,currency\na,b,10,EUR\na,b,20,EUR\n')
  expect(notes).toEqual([noteWith('match no row now (2 in all')])
})

test('equal rows of two tables are reported', async () => {
  const text = 'from,to,amount\nme,landlord,900\n'
  const { report } = await imported({ 'jan.csv': text, 'feb.csv': text })
  expect(report.notes).toContainEqual(noteWith('several tables give the same edge'))
})

test.each([
  [{ nodes: [{ id: 'a' }], relationships: [{ from: 'a', to: 'a' }] }, 'problems', 'relationships'],
  [{ vertices: [{ id: 'a' }], edges: [] }, 'problems', 'vertices'],
  [{ nodes: [{ id: 'a' }], links: [], categories: [{ name: 'x' }] }, 'notes', 'categories'],
])('an unknown list of %j is among the %s', async (content, part, name) => {
  const { report } = await imported({ 'a.json': JSON.stringify(content) })
  expect(report[part].map(({ note, problem }) => note ?? problem)).toEqual([
    expect.stringContaining(`"${name}" was not read`),
  ])
})

test('an emptied title, type or text is withdrawn, and a removed column is not', async () => {
  const { graph, save } = await imported({
    'n.csv': 'id,title,type,text\na,Ann,person,remark\nb,Bob,person,hi\n',
  })
  await save('n.csv', 'id,title,type,text\na,,,\nb,Bob,person,hi\n')
  await save('n.csv', 'id\na\nb\n')
  expect(['a', 'b'].map((id) => graph.get(id))).toMatchObject([
    { title: 'a', type: 'note', text: '' },
    { title: 'Bob', type: 'person', text: 'hi' },
  ])
})

test('a row does not take over the renamed node of another row', async () => {
  const { graph, save } = await imported({ 'n.csv': 'id,v\nr1,1\n' })
  renameNode(graph, 'r1', 'r9')
  const { problems } = await save('n.csv', 'id,v\nr1,1\nr9,50\n')
  expect([problems.length, graph.get('r9').properties]).toEqual([1, { v: 1 }])
})

test.each([
  ['"C#,F#"', ['C#', 'F#']],
  ['"machine learning, New York"', ['New York', 'machine learning']],
  ['#a #b#c', ['a', 'b', 'c']],
  ['a C#', ['C#', 'a']],
])('the cell %s has the tags %j', async (cell, tags) => {
  const { graph } = await imported({ 'n.csv': `id,tags\na,${cell}\n` })
  expect(graph.get('a').tags.toSorted()).toEqual(tags)
})

test('small numbers are converted, and long ones are reported', async () => {
  const { graph, report } = await imported({
    'a.csv': 'id,p,code,at\na,1e-05,1e5,1767225600123456\n',
    'b.jsonl': '{"id":"b","big":1e400,"exact":0.30000000000000004,"wei":1.000000000000000001}\n',
  })
  expect(['a', 'b'].map((id) => graph.get(id).properties)).toEqual([
    { p: 1e-5, code: '1e5', at: '1767225600123456' },
    { big: '1e400', exact: 0.1 + 0.2, wei: 1 },
  ])
  expect(report.notes).toEqual([noteWith('column "at"'), noteWith('"wei"')])
})
