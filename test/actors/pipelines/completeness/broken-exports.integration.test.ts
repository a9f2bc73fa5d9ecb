// Over generated series: a broken export stops the run at its row, an ordinary one passes, and a published total is right.
import { readFileSync, rmSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { Workspace } from '../../../../actors/pipelines/data/workspace.ts'
import { shapeCheckOf } from '../../../../actors/pipelines/execution/baseline.ts'
import { scopeOf } from '../../../../actors/pipelines/execution/checkpoint.ts'
import { resolveEndpoint } from '../../../../actors/pipelines/execution/endpoint.ts'
import { readSource } from '../../../../actors/pipelines/execution/read-source.ts'
import { project } from '../fixtures.ts'

const header = ['id', 'day', 'shop', 'amount']
const withCell = (row, column, value) => row.with(header.indexOf(column), value)
const blanked = (column, value) => (rows, at) => ({
  rows: rows.map((row, index) => (index >= at ? withCell(row, column, value) : row)),
  line: at + 2,
})

/** Each gets a day's rows, the index of one before the last, and the rows of the day before. `line` is where it stops. */
const brokenExports = {
  'empty amounts': blanked('amount', ''),
  'no amounts': (rows) => blanked('amount', '')(rows, 0),
  '#N/A': blanked('amount', '#N/A'),
  '#DIV/0!': blanked('amount', '#DIV/0!'),
  'empty days': blanked('day', ''),
  'a cut number': (rows, at) => ({
    rows: [...rows.slice(0, at), withCell(rows[at], 'amount', rows[at][3][0])],
    isCut: true,
    line: at + 2,
  }),
  'a restart': (rows, at) => ({ rows: [...rows.slice(0, at + 1), header, ...rows], line: at + 4 }),
  'a restart without a header': (rows, at) => ({ rows: [...rows.slice(0, at + 1), ...rows], line: at + 3 }),
  'the day before': (_rows, _at, before) => ({ rows: before.toReversed(), line: 2 }),
  'a row of the day before': (rows, at, before) => ({ rows: rows.toSpliced(at, 0, before[0]), line: at + 2 }),
}
const ordinaryExports = {
  'a usual day': (rows) => ({ rows }),
  'an empty cell': (rows, at) => ({ rows: rows.with(at, withCell(rows[at], 'amount', '')) }),
  'a new column': (rows) => ({
    rows: rows.map((row) => [...row, '']).with(0, [...rows[0], '5']),
    more: ['tip'],
  }),
}

const sources = [
  { path: 's_*.csv', series: true },
  { path: 's_*.csv', series: true, fileColumn: '_file' },
  { path: 's_*.csv' },
  { path: 's_*.csv.gz', series: true },
]
const cents = fc.integer({ min: 1_000, max: 99_999 })
const series = fc.record({
  source: fc.constantFrom(...sources),
  days: fc.array(fc.array(cents, { minLength: 3, maxLength: 14 }), { minLength: 2, maxLength: 4 }),
  delimiter: fc.constantFrom(',', ';'),
  lineEnd: fc.constantFrom('\n', '\r\n'),
  position: fc.nat(),
})

/** Reads as a run does, with the checkpoint of the last reading that has succeeded. */
function reader(environment) {
  const state = { checkpoint: undefined }
  async function read(source, { accept = false, query = 'SELECT sum(amount) FROM a' } = {}) {
    await using workspace = new Workspace()
    const resolved = await resolveEndpoint(source, 'read', { environment })
    const context = { workspace, environment, ...state, onMissing: accept ? 'warn' : 'fail' }
    const shape = shapeCheckOf(scopeOf(resolved), context)
    const request = { ...context, shape, taskId: 'a', transforms: [[query]], isStrict: true }
    const { table, checkpoint } = await readSource(resolved, request)
    state.checkpoint = JSON.parse(JSON.stringify({ ...checkpoint, baseline: { shape: shape.shape } }))
    return { rows: await workspace.rows(table), warnings: workspace.warnings }
  }
  return { read, state }
}

const changes = { ...brokenExports, ...ordinaryExports }

test.for(Object.keys(changes))('an export with %s', async (kind) => {
  const change = changes[kind]
  const property = fc.asyncProperty(series, async ({ source, days, delimiter, lineEnd, position }) => {
    const { put, environment } = project()
    const { read } = reader(environment)
    const nameOf = (day) => source.path.replace('*', day + 1)
    function save(day, { rows, more = [], isCut = false }) {
      const text = [[...header, ...more], ...rows].map((row) => row.join(delimiter)).join(lineEnd)
      const whole = isCut ? text : text + lineEnd
      put(nameOf(day), source.path.endsWith('.gz') ? gzipSync(whole) : whole)
    }
    const files = days.map((amounts, day) =>
      amounts.map((amount, row) => [
        `${(day + 1) * 100 + row}`,
        `2027-01-0${day + 1}`,
        ['north', 'south'][amount % 2],
        (amount / 100).toFixed(2),
      ]),
    )
    const last = files.length - 1
    for (const [day, rows] of files.slice(0, last).entries()) save(day, { rows })
    await read(source)

    const changed = change(files[last], position % (files[last].length - 1), files[last - 1])
    save(last, changed)
    if (changed.line !== undefined) {
      await expect(read(source)).rejects.toMatchObject({
        code: 'rows-missing',
        message: expect.stringMatching(`\\(${nameOf(last)}, line ${changed.line}\\b`),
      })
      if (position % 2 === 0) {
        await read(source, { accept: true })
        await read(source)
        return
      }
      save(last, { rows: files[last] })
    }
    const expected = [...files.slice(0, last), changed.line === undefined ? changed.rows : files[last]].flat()
    const { rows } = await read(source)
    expect(rows.map(({ amount }) => Number(amount))).toEqual(expected.map((row) => Number(row[3])))
  })
  // Each kind gets other series.
  const seed = fc.readConfigureGlobal().seed + Object.keys(changes).indexOf(kind)
  await fc.assert(property, { seed, numRuns: Number(process.env['TEST_RUNS'] ?? 2), endOnFailure: true })
})

const [daily] = sources
const sales = (...rows) => `day,amount\n${rows.join('\n')}\n`

test('what the accepted files have had passes, and much more of it stops', async () => {
  const { put, environment } = project()
  const { read } = reader(environment)
  function save(day, { gaps = 4, repeats = 2 } = {}) {
    const rows = Array.from({ length: 20 - repeats }, (_, row) => `${day * 100 + row},${row < gaps ? '' : 7}`)
    put(`s_${day}.csv`, ['id,amount', ...rows, ...Array(repeats).fill(rows.at(-1))].join('\n'))
  }
  save(1)
  await read(daily)
  save(2, { gaps: 5, repeats: 3 })
  await read(daily)
  save(3, { gaps: 15, repeats: 0 })
  await expect(read(daily)).rejects.toThrow(/"amount" lacks more values.*15 of 20/)
  save(3, { repeats: 10 })
  await expect(read(daily)).rejects.toThrow(
    /repeated rows.*10 of 20.*s_3.csv, line 12 equals s_3.csv, line 11/,
  )
})

test('equal rows of different periods pass if the query uses the names of the files', async () => {
  const { put, environment } = project({ 's_1.csv': 'item,amount\nlamp,1\ndesk,2\n' })
  const { read } = reader(environment)
  const stock = () => read({ ...daily, fileColumn: 'file' }, { query: 'SELECT file, amount FROM a' })
  await stock()
  put('s_2.csv', 'item,amount\nlamp,1\ndesk,3\n')
  expect((await stock()).rows).toHaveLength(4)
})

test('a shape without the measures of files still applies, and gains them', async () => {
  const { put, environment } = project({ 's_1.csv': sales('2027-01-01,1', '2027-01-01,1').trimEnd() })
  const { read, state } = reader(environment)
  await read(daily)
  const { shape } = state.checkpoint.baseline
  state.checkpoint.baseline.shape = {
    numbers: ['amount'],
    dates: ['day'],
    filled: ['day', 'amount'],
    sparse: [],
  }
  put('s_2.csv', sales('2027-01-02,oops'))
  await expect(read(daily)).rejects.toThrow('would become text')
  put('s_2.csv', sales('2027-01-02,2'))
  await read(daily)
  expect(state.checkpoint.baseline.shape).toEqual(shape)
})

test('the shape outlasts the answer to a question, but not a declared type', async () => {
  const { put, run, path } = project({ 's_1.csv': sales('2027-01-01,1'), 's_2.csv': sales('04.01.2027,2') })
  const report = (options) =>
    run({
      tasks: { a: { read: { ...daily, ...options } }, load: { inputs: ['a'], write: { path: 'out.csv' } } },
    })
  await report({})
  put('s_3.csv', sales('1/7/2027,3'))
  expect((await report({})).fault.code).toBe('value-ambiguous')
  expect((await report({ dateOrder: 'month-first' })).fault).toMatchObject({
    code: 'rows-missing',
    message: expect.stringContaining('"day" had dates, and would become text'),
  })
  expect(readFileSync(path('out.csv'), 'utf8')).toBe(sales('2027-01-01,1', '2027-01-04,2'))
  expect((await report({ types: { day: 'VARCHAR' } })).status).toBe('succeeded')
})

test('the hint names an encoding that can work, and a file may return to UTF-8', async () => {
  const text = 'shop,amount\nKöln,1\n'
  const { put, environment } = project({ 's_1.csv': 'shop,amount\nBonn,2\n' })
  const { read } = reader(environment)
  await read(daily)
  put('s_2.csv', Buffer.from(text, 'latin1'))
  await expect(read(daily)).rejects.toMatchObject({
    hint: expect.stringContaining('"s_2.csv": "windows-1252"'),
  })
  for (const encoding of ['latin1', 'utf8']) {
    put('s_2.csv', Buffer.from(text, encoding))
    const { rows } = await read({ ...daily, encodings: { 's_2.csv': 'windows-1252' } })
    expect(rows[1].shop).toBe('Köln')
  }
})

test('a new file without the total is named, unless most files have none', async () => {
  const { put, path, environment } = project({ 's_1.csv': sales('2027-01-01,1', 'Total,1') })
  const { read } = reader(environment)
  const warnings = async () => (await read({ ...daily, footerRows: 1 })).warnings.join()
  await warnings()
  put('s_2.csv', sales('2027-01-02,2'))
  expect(await warnings()).toMatch(/read as data: s_2.csv$/)
  rmSync(path('s_1.csv'))
  put('s_3.csv', sales('2027-01-03,3'))
  expect(await warnings()).not.toContain('read as data')
})
