// A series knows the file of each row, and says which files and values are missing or odd.
import { renameSync, rmSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { withoutCopies } from '../../../../actors/pipelines/connectors/new-files.ts'
import { Workspace } from '../../../../actors/pipelines/data/workspace.ts'
import { seriesPattern } from '../../../../actors/pipelines/definition/file-names.ts'
import { csv } from '../../../../actors/pipelines/formats/csv.ts'
import { project } from '../fixtures.ts'

const series = { path: 's_*.csv', series: true }
const named = { ...series, fileColumn: 'file' }
const report = (read, sql) => ({
  tasks: {
    a: { read },
    query: { inputs: ['a'], sql },
    load: { inputs: ['query'], write: { path: 'out.sqlite', table: 't', mode: 'replace' } },
  },
})
const filesOf = (count, textOf) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`s_${10 + index}.csv`, textOf(10 + index)]))

test.for([
  ['store1042_2026-03-01.csv', 'store1042_[0-9]*.csv'],
  ['store2026_20260301.csv', 'store2026_[0-9]*.csv'],
  ['03-01-2020.csv', '[0-9]*.csv'],
  ['sales_7.csv', 'sales_[0-9]*.csv'],
])('%s belongs to %s', ([name, pattern]) => expect(seriesPattern(name)).toBe(pattern))

test.for([undefined, 4])('each row has the name of its file, with the limit %s', async (limit) => {
  const bodies = ['N,a\nN,"b\n""c""\nd"\n', 'N,e\n\n,\nN,5" disk', '', 'N,f\r\n', 'N,""\nN,g\n\n']
  const { read, put } = project(filesOf(10, (day) => `day,item\n${bodies[day % 5].replaceAll('N', day)}`))
  put('s_30.csv', 'item;day\nh;30\n')
  const { rows } = await read(named, { limit })
  expect(rows.length).toBeGreaterThanOrEqual(limit ?? 15)
  expect(rows.map(({ file }) => file)).toEqual(rows.map(({ day }) => `s_${day}.csv`))
  await expect(read({ ...series, fileColumn: 'Day' })).rejects.toThrow('already have a column')
})

test.for([
  ['SELECT file FROM a', 2],
  ['FROM a', 2],
  ['SELECT n FROM (SELECT * FROM a)', 1],
])('%s counts %i of the equal files', async ([sql, count]) => {
  const names = ['s_1.csv', 's_2.csv', 's_2 (1).csv', 's_2 - Copy.csv']
  const { run } = project(Object.fromEntries(names.map((name) => [name, 'item,n\na,1\n'])))
  expect((await run(report(named, sql))).rowsWritten).toBe(count)
})

test('lost files come first, even if they begin like others, and known overlaps take one line', async () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  const common = Array.from({ length: 40 }, (_, row) => `item${row},1\n`).join('')
  const { run, path } = project(filesOf(20, (day) => `item,n\n${common}last,${day}\n`))
  expect((await run(report(series, 'FROM a'))).anomalies).toHaveLength(1)
  for (let day = 15; day < 30; day++) rmSync(path(`s_${day}.csv`))
  const { anomalies, warnings } = await run(report(series, 'SELECT n FROM a'))
  expect(anomalies).toEqual([expect.stringMatching(/gone or empty.*15 files, such as s_15.csv/)])
  expect(warnings).toEqual([anomalies[0], expect.stringContaining('with rows of')])
})

test('files with columns that start empty are read as one', async () => {
  const { read } = project(
    filesOf(
      6,
      (day) => `code,item,n\n${`${day === 13 ? 7 : ''},item${day},${day > 13 ? '1.5' : ''}\n`.repeat(900)}`,
    ),
  )
  const expected = await read({ ...named, series: false })
  using reads = vi.spyOn(csv, 'read')
  expect((await read(named)).rows).toEqual(expected.rows)
  expect(reads).toHaveBeenCalledTimes(2)
})

test.for([
  ['among good ones', '14.03.2026,"a\nb"\n\nsoon,c\n15.03.2026,d\n', {}, /"soon" \(s_12.csv, line 5\)/],
  ['in the first row', '2026-03-14,a\n15.03.2026,b\n16.03.2026,c\n', {}, /"2026-03-14" \(s_12.csv, line 2\)/],
  ['in a whole file', 'soon,a\nlater,b\n', {}, /"soon" \(s_12.csv, line 2\)/],
  ['of a declared type', '14.03.2026,a\nsoon,b\n', { types: { day: 'DATE' } }, /DATE \(s_12.csv, line 3\)/],
])('an error names the file and line of an odd date %s', async ([, body, options, expected]) => {
  const { run, put } = project(filesOf(2, (day) => `day,item\n${day + 10}.03.2026,a\n`))
  put('s_12.csv', `day,item\n${body}`)
  expect((await run(report({ ...series, ...options }, 'SELECT day::DATE FROM a'))).fault.message).toMatch(
    expected,
  )
})

test('a malformed row is named by its line', async () => {
  const { read } = project({ 's_1.csv': 'item,n\r\n"a\r\nb",1\r\n\r\nc,2,3\r\nd,4\r\n' })
  for (const { rejected } of [await read(named), await read(series, { isStrict: true })])
    expect(rejected).toMatchObject([{ reason: 'Line 5 has 3 fields instead of 2' }])
})

test.for([
  ['a,', 'b,3', 'c,2.55'],
  ['a,1\n,1\n,1', 'b,3\n,3\n,3', 'c,2.55\n,2\n,2'],
])('a series of 0.6.0 keeps its precision: %j', async (bodies) => {
  const { read } = project(filesOf(3, (day) => `item,n,note\n${bodies[day - 10].replaceAll(/$/gm, ',x')}\n`))
  expect((await read(series)).types[1]).toBe('DECIMAL(38,2)')
})

test.for([
  [named, [1.25, null]],
  [series, ['1.25', 'N/A']],
])('a day with only words for null in %j', async ([source, expected]) => {
  const { read } = project({ 's_1.csv': 'item,n\na,1.25\n', 's_2.csv': 'item,n\nb,N/A\n' })
  expect((await read(source)).rows.map(({ n }) => n)).toEqual(expected)
})

test('a file that was gone for a run is not new', async () => {
  const { read, path } = project(filesOf(2, (day) => `item,n\na,${day}\n`))
  const next = (last) =>
    read({ path: 's_*.csv', onlyNew: true }, { checkpoint: last?.checkpoint, isStrict: true })
  const first = await next(undefined)
  renameSync(path('s_10.csv'), path('away'))
  const second = await next(first)
  renameSync(path('away'), path('s_10.csv'))
  expect((await next(second)).rows).toEqual([])
})

test.for([
  [true, ['s_11.csv'], 'once'],
  [false, ['s_11.csv'], 'once'],
])('onlyNew notices the copy of a file of an earlier run; strict: %s', async ([isStrict, files, times]) => {
  const { read, put } = project({ 's_10.csv': 'item,n\na,1\n' })
  const source = { path: 's_*.csv', onlyNew: true, fileColumn: 'file' }
  const { checkpoint } = await read(source, { isStrict })
  for (const name of ['s_10 (1).csv', 's_11.csv']) put(name, 'item,n\na,1\n')
  const second = await read(source, { checkpoint, isStrict })
  expect(second.rows.map(({ file }) => file)).toEqual(files)
  expect(second.logs.join()).toContain(`counted ${times}: s_10 (1).csv of s_10.csv`)
  expect((await read(source, { checkpoint: second.checkpoint, isStrict })).rows).toEqual([])
})

test.for([
  ['s_10.csv', 's_10 - Copy.csv'],
  ['s_10 (1).csv', 's_10.csv'],
])('a cursor delivers %s once, although %s replaces it', async ([first, second]) => {
  const text = 'item,n\na,1\n'
  const { read, put, path } = project({})
  const delivered = []
  let last
  for (const change of [
    () => put(first, text),
    () => put(second, text),
    () => rmSync(path(first)),
    () => put('s_11.csv', text),
  ]) {
    change()
    last = await read({ ...named, cursor: 'file' }, { checkpoint: last?.checkpoint })
    delivered.push(...last.rows.map(({ file }) => file))
  }
  expect(delivered).toEqual([first, 's_11.csv'])
})

test('equal files whose names differ only in a word after the period alert', async () => {
  const names = ['s_1.csv', 's_2_old.csv', 's_2_final.csv']
  const { run } = project(Object.fromEntries(names.map((name) => [name, 'item,n\na,1\nb,2\n'])))
  expect((await run(report(named, 'FROM a'))).anomalies).toEqual([
    expect.stringMatching(/s_2_old.csv begins with rows of s_2_final.csv.*outdated$/),
  ])
})

test('a cursor on the names delivers a new day that equals a removed one, although no query names them', async () => {
  const { run, put, path, sql } = project({ 's_10.csv': 'item,n\na,1\n', 's_11.csv': 'item,n\na,2\n' })
  const pipeline = report({ ...named, cursor: 'file' }, 'SELECT n FROM a')
  pipeline.tasks.load.write.mode = 'append'
  await run(pipeline)
  rmSync(path('s_10.csv'))
  put('s_12.csv', 'item,n\na,1\n')
  await run(pipeline)
  expect(sql('out.sqlite', 'SELECT n FROM t').map(({ n }) => n)).toEqual([1, 2, 1])
})

test('onlyNew does not need the files of earlier runs to be readable', async () => {
  const { path } = project({ 's_1 (1).csv': 'item,n\na,1\n' })
  const listed = ['s_1.csv', 's_1 (1).csv'].map((name) => ({ name, version: 'same' }))
  await using workspace = new Workspace()
  const open = (name) => Promise.resolve(path(name))
  expect(await withoutCopies(['s_1 (1).csv'], listed, open, { workspace })).toEqual(['s_1 (1).csv'])
})

test.for([
  ['s_10 - Copy.csv', 0],
  ['s_10 — копия.csv', 0],
  ['s_10_north.csv', 1],
])('a strict onlyNew reads %s, which equals s_10.csv, %i times', async ([name, times]) => {
  const { read, put } = project({ 's_10.csv': 'item,n\na,1\n' })
  const source = { path: 's_*.csv', onlyNew: true }
  const { checkpoint } = await read(source, { isStrict: true })
  put(name, 'item,n\na,1\n')
  expect((await read(source, { checkpoint, isStrict: true })).rows).toHaveLength(times)
})

test.for([3, 30_000])('a total without a label is noticed below %i rows without one', async (count) => {
  const amounts = Array.from({ length: count }, (_, row) => (row % 3 === 0 ? -row : 100_000 + row))
  const textOf = (day, total) =>
    `region,item,cents\r\nnorth,day${day},0\r\n${amounts.map((cents) => `,"a, b",${cents}\r\n`).join('')}${total}`
  const { read, put } = project(filesOf(3, (day) => textOf(day, '')))
  expect((await read(named)).rows).toHaveLength(3 * (count + 1))
  put('s_11.csv', textOf(11, `,all,${amounts.reduce((sum, cents) => sum + cents)}`))
  for (const source of [series, named]) await expect(read(source)).rejects.toThrow('may be a total')
})

test.for([{ onlyNew: true }, { fileColumn: 'file', cursor: 'file' }, { ...named, cursor: 'file' }])(
  'a copy is skipped, refused or warned of with %j',
  async (options) => {
    const text = 'item,n\na,1\n'
    const changes = [
      [({ path }) => rmSync(path('s_10.csv')), ({ put }) => put('s_10 (1).csv', text)],
      [({ put }) => put('s_10 (1).csv', text.replaceAll('\n', '\r\n'))],
      [({ put }) => put('s_10 (1).csv', `${text}b,2\n`)],
      [({ path }) => renameSync(path('s_10.csv'), path('s_10_done.csv'))],
    ]
    for (const steps of changes) {
      const folder = project({ 's_09.csv': 'item,n\nc,3\n', 's_10.csv': text })
      const next = (last) =>
        folder.read({ path: 's_*.csv', ...options }, { checkpoint: last?.checkpoint, isStrict: true })
      let last = await next(undefined)
      for (const step of steps) {
        step(folder)
        last = await next(last).catch((error) => ({ rows: [], code: error.code }))
      }
      expect(last.code ?? 'value-ambiguous').toBe('value-ambiguous')
      expect(last.rows.length === 0 || /may repeat|counted twice/.test(last.logs.join())).toBe(true)
    }
  },
)

test.for([series, { path: 's_1.csv' }])(
  'a query that no longer binds names the odd value in %j',
  async (source) => {
    const { run, put } = project({ 's_1.csv': 'item,n\na,1\n' })
    const pipeline = report(source, 'SELECT sum(n) AS total FROM a')
    await run(pipeline)
    put('s_1.csv', 'item,n\na,1\nb,oops\n')
    await expect(run(pipeline)).rejects.toThrow('"oops" (s_1.csv, line 3)')
  },
)

const inEncoding = {
  'windows-1252': (text) => Buffer.from(text.replaceAll('Š', '\x8A').replaceAll('€', '\x80'), 'latin1'),
  'UTF-16': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
}
/** Its byte order mark overrides the encoding of the other files. */
const marked = (text) => `\uFEFF${text}`
const western = { encoding: 'windows-1252' }
const sales = (count, padding = '') =>
  `id;name\n${Array.from({ length: count }, (_, row) => `${row};Škoda für ${row} €${padding}\n`).join('')}`

test.for(
  Object.keys(inEncoding).flatMap((name) => [
    [name, 3, 0],
    [name, 40, 600],
  ]),
)(
  'a file in %s and its copy in UTF-8 count once: %i rows with %i more letters',
  async ([encoding, count, letters]) => {
    const text = sales(count, ' grün'.repeat(letters / 5))
    const { read } = project({ 's_1.csv': inEncoding[encoding](text), 's_2.csv': marked(text) })
    const { rows, logs } = await read({ ...series, ...western })
    expect(rows).toHaveLength(count)
    expect(logs.join()).toContain('is counted once: s_2.csv of s_1.csv')
  },
)

test.for(Object.keys(inEncoding))(
  'a file that begins with the rows of one in %s alerts',
  async (encoding) => {
    const { run } = project({ 's_1.csv': inEncoding[encoding](sales(50)), 's_2.csv': marked(sales(80)) })
    const { anomalies } = await run(report({ ...series, ...western }, 'FROM a'))
    expect(anomalies).toEqual([expect.stringContaining('s_2.csv begins with rows of s_1.csv')])
  },
)

test.for(Object.keys(inEncoding))(
  'a copy in UTF-8 stands for its deleted original in %s',
  async (encoding) => {
    const { run, put, path } = project({
      's_1.csv': inEncoding[encoding](sales(3)),
      's_2.csv': inEncoding[encoding](sales(0)),
    })
    const tasks = {
      a: { read: { ...named, ...western, cursor: 'id' }, allowEmpty: true },
      load: { inputs: ['a'], write: { path: 'out.sqlite', table: 't', mode: 'append' } },
    }
    const runs = [await run({ tasks })]
    put('s_1 (1).csv', marked(sales(3)))
    runs.push(await run({ tasks }))
    rmSync(path('s_1.csv'))
    runs.push(await run({ tasks }))
    expect(runs.map(({ rowsWritten }) => rowsWritten)).toEqual([3, 0, 0])
    expect(runs.flatMap(({ anomalies }) => anomalies)).toEqual([])
  },
)
