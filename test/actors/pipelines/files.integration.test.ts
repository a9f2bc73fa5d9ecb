// Files as people save them.
import { readFileSync } from 'node:fs'
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate'
import writeWorkbook from 'write-excel-file/node'
import { readSheet } from 'read-excel-file/node'
import { expect, test } from 'vitest'
import { project } from './fixtures.ts'

const read = (content: string | Uint8Array, options = {}, path = 'a.csv') =>
  project({ [path]: content }).read({ path, ...options })
const clean = 'zip,city,amount,day\n01067,Köln,1234.5,2024-01-31\n10115,Berlin,-2,2024-02-01\n'
const expected = [
  { zip: '01067', city: 'Köln', amount: 1234.5, day: '2024-01-31' },
  { zip: '10115', city: 'Berlin', amount: -2, day: '2024-02-01' },
]

test.each(
  Object.entries({
    'a BOM and mixed line ends': `\uFEFF${clean.replace('\n', '\r\n')}`,
    'UTF-16 and tabs': Buffer.from(`\uFEFF${clean.replaceAll(',', '\t')}`, 'utf16le'),
    'title and empty rows': `Sales, by city\nExported:,2024-03-01,,\n\n${clean.replaceAll('\n', '\n,,,\n  \n')}`,
    'a sep line and trailing separators': `sep=|\n${clean.replaceAll(',', '|').replaceAll('\n', '|\n')}`,
    'a repeated header': clean.replace('\n10115', '\nzip,city,amount,day\n10115'),
    'a row of units': clean.replace('\n', '\n,,[EUR],\n'),
    'short years and exponents':
      'zip;city;amount;day\n01067;Köln;1,2345E+03;31.01.24\n10115;Berlin;-2;01.02.24',
    'German conventions': 'zip;city;amount;day\n01067;Köln;1.234,50;31.01.2024\n10115;Berlin;-2;01.02.2024',
    'US conventions':
      'zip, city, amount, day\n01067, Köln, "1,234.50", 1/31/2024\n10115, Berlin, (2), 2/1/2024',
  }),
)('reads CSV with %s', async (_, content) => {
  expect(await read(content)).toMatchObject({ rows: expected, rejected: [] })
})

test('reads Windows-1251, and a single column of decimal commas', async () => {
  expect(
    (await read(Buffer.from('c3eef0eee40accEEf1eae2e0', 'hex'), { encoding: 'windows-1251' })).rows,
  ).toEqual([{ Город: 'Москва' }])
  expect((await read('price\n1,5\n2,05\n')).rows).toEqual([{ price: 1.5 }, { price: 2.05 }])
})

test.each([
  ['id,x\n1,01/02/2024', { dateOrder: 'day-first' }, '2024-02-01'],
  ['id;x\n1;1.234', { decimal: ',' }, 1234],
  ['id\tx\n1\t1.234', { decimal: ',' }, 1234],
  ['id,x\n1,5\nTotal,5', { footerRows: 1 }, 5],
  ['id,x\n1,5\nИтого по отчёту,5\n\nExported today,', { footerRows: 2 }, 5],
])('asks about %j instead of guessing', async (content, option, x) => {
  await expect(read(content)).rejects.toMatchObject({
    code: 'value-ambiguous',
    hint: expect.stringContaining(Object.keys(option)[0]!),
  })
  expect((await read(content, option)).rows).toEqual([{ id: 1, x }])
})

test.each(['utf8', 'latin1'] as const)(
  'takes the last row of a large %s file into account',
  async (encoding) => {
    const content = `Title\n\nzip,n,day,late,pad\n${`1,2,01/02/2024,,${'x'.repeat(300)}\n`.repeat(2100)}007,2.125,13/02/2024,5,Köln\n`
    const { rows } = await read(Buffer.from(content, encoding), { encoding })
    expect(rows).toHaveLength(2101)
    expect(rows[0]).toMatchObject({ zip: '1', n: 2, day: '2024-02-01', late: null })
    expect(rows.at(-1)).toEqual({ zip: '007', n: 2.125, day: '2024-02-13', late: 5, pad: 'Köln' })
  },
)

test('keeps codes as text, and reports amounts that stay text', async () => {
  const { rows, logs } = await read(
    'ip, sort, code, name, price\n192.168.100.200, 20-11-45, 12E3,"Lee, A", $5',
  )
  expect(rows).toEqual([
    { ip: '192.168.100.200', sort: '20-11-45', code: '12E3', name: 'Lee, A', price: '$5' },
  ])
  expect(logs).toEqual([expect.stringContaining('"price" is read as text')])
})

test.each([
  ['a.csv', 'id,x\n1,1.250', 'set decimal'],
  ['a.csv', 'id,x\n1,13/02/65', 'two-digit years'],
  ['a.csv', 'id,x\n1,5\n2,N/A', '"N/A", which are read as null'],
  ['a.csv', 'id,x\n1,13/02/2024\n2,02/13/2024', 'such as "02/13/2024"'],
  ['a.csv', 'id,x\na,1\nSubtotal,1\nb,2', '"Subtotal" is read as data'],
  ['a.json', '{"data":{"orders":[{"a":1}]}}', 'set records to "data.orders"'],
  ['a.jsonl', '', 'is empty'],
  ['a.json', '{"id":1,"items":[{"a":1}]}', 'ignoring "id"'],
])('logs its assumption about %s with %j', async (path, content, message) => {
  expect((await read(content, {}, path)).logs).toEqual([expect.stringContaining(message)])
})

test('warns of a word for null that comes after the sampled rows, unless the type is declared', async () => {
  const content = `id,x\n${'1,5\n'.repeat(3_000)}2,\n3,-\n`
  const { rows, logs } = await read(content)
  expect(rows.at(-1)).toEqual({ id: 3, x: null })
  expect(logs).toEqual([expect.stringContaining('"x" has words such as "-"')])
  expect((await read(content, { types: { x: 'BIGINT' } })).logs).toEqual([])
})

test.each([
  ['"h";"w"\n"a";1;2\n"b";3;4', { column1: 'a', h: 1, w: 2 }, 'one field short'],
  ['Spectrum,Monday, 3 March\nwave,share\n40,9.5\n39,9.6', { wave: 40, share: 9.5 }, 'starts in row 2'],
  ['id,answer,note\n1,yes\n2,no', { id: 1, answer: 'yes', note: null }, 'read as empty'],
  ['7,a,0.5\n8,b,0.7', { column1: 7, column2: 'a', column3: 0.5 }, 'read as data'],
  ['land,2019,2020\na,5,6\nb,7,8', { land: 'a', 2019: 5, 2020: 6 }, 'set header to false'],
  [
    'id,cost,,note\n,air,rail,\n1,5,6,a\n2,7,8,b',
    { id: 1, 'cost air': 5, rail: 6, note: 'a' },
    'part of the header',
  ],
])('reads both rows of %j, with a warning', async (content, first, warning) => {
  const { rows, logs, rejected } = await read(content)
  expect([rows.length, rows[0], rejected]).toEqual([2, first, []])
  expect(logs).toEqual([expect.stringContaining(warning)])
})

test('does not take unquoted decimal commas for row names', async () => {
  expect((await read('id,price\n1,2,50\n2,3,75')).rejected).toHaveLength(2)
})

test('skips a repeated header in a large file', async () => {
  const part = `a,b\n${`x,${'y'.repeat(300)}\n`.repeat(500)}`
  expect((await read(part + part)).rows).toHaveLength(1000)
})

test('rejects the lines that an unclosed quote takes in', async () => {
  const { rows, rejected } = await read('id,t\n1,"open\n2,x\n3,"y"\n4,"""a""\nb"\n')
  expect(rows).toEqual([{ id: 4, t: '"a"\nb' }])
  expect(rejected).toEqual([{ reason: expect.stringContaining('not closed'), row: '1,"open\n2,x\n3,"y"\n' }])
})

test('rejects rows of the wrong width or type, with reasons', async () => {
  const { rows, rejected } = await read('id,n\n1,N/A\n2,2,2\n3,1.5\n4,many\n5,007\n', {
    types: { n: 'INTEGER' },
  })
  expect(rows).toEqual([
    { id: 1, n: null },
    { id: 5, n: 7 },
  ])
  expect(rejected).toEqual([
    { reason: 'Row 3 has 3 fields instead of 2', row: '["2","2","2"]' },
    { reason: '"n" is not a valid INTEGER', row: '{"id":"3","n":"1.5"}' },
    { reason: '"n" is not a valid INTEGER', row: '{"id":"4","n":"many"}' },
  ])
})

test.each([
  ['a.csv', '', 'no header'],
  ['a.csv', 'a,b\n1,"open', 'Quote Not Closed'],
  ['a.csv', 'PK\u0003\u0004\u0014\u0000', 'not UTF-8 text'],
  ['a.csv', '<!DOCTYPE html>\n<p>Sign in</p>', 'HTML'],
  ['a.csv', Buffer.concat([Buffer.from('a\ncafé\n'), Buffer.from('café\n', 'latin1')]), 'not UTF-8'],
  ['a.json', '[{"a": 1},]', 'not valid JSON'],
  ['a.json', '[NaN,]', 'not valid JSON'],
  ['a.csv.gz', Buffer.from('1f8b0800', 'hex'), 'a.csv.gz: The file cannot be unpacked'],
  ['a.xlsx', 'a,b', 'cannot be read as XLSX'],
  ['a.parquet', 'a,b', 'cannot be read as Parquet'],
])('names the problem of %s with %j', async (path, content, message) => {
  await expect(read(content, {}, path)).rejects.toThrow(message)
})

test('reads JSON Lines with varying keys, and keeps a broken line', async () => {
  const { rows, rejected } = await read('{"a":"1"}\n\n{"a\n{"b":{"c":[12345678901234567890]}}', {}, 'a.jsonl')
  expect(rows).toEqual([
    { a: '1', b: null },
    { a: null, b: { c: ['12345678901234567890'] } },
  ])
  expect(rejected).toEqual([{ reason: 'Line 3 is not valid JSON', row: '{"a' }])
})

test.each(['a.json', 'a.jsonl'])('reads the NaN and Infinity that Python writes to %s', async (path) => {
  const content = '{"a": NaN, "b": -Infinity, "c": "\\" NaN \\\\", "d": 12345678901234567890}'
  expect(await read(content, {}, path)).toMatchObject({
    rows: [{ a: 'nan', b: '-inf', c: '" NaN \\', d: '12345678901234567890' }],
    types: ['DOUBLE', 'DOUBLE', 'VARCHAR', 'DECIMAL(38,0)'],
  })
})

test.each([
  ['1.25', ['1.5', '2', '-0.5', '""'], 'DECIMAL(18,2)', [1.5, 2, -0.5, null]],
  ['1.25', ['-'], 'DECIMAL(18,2)', [null]],
  ['1.25', ['1.'], 'VARCHAR', ['1.']],
  ['1.25', ['01.2'], 'VARCHAR', ['01.2']],
  ['1.25', ['1.251'], 'DECIMAL(18,3)', [1.251]],
  ['2024-01-31T10:00:00', ['2024-01-31T10:00:00Z'], 'VARCHAR', ['2024-01-31T10:00:00Z']],
  ['2024-01-31T10:00:00Z', ['2024-01-31T10:00:00'], 'VARCHAR', ['2024-01-31T10:00:00']],
])('checks the values after a sample of %s: %j', async (first, later, type, values) => {
  const lines = [...Array.from({ length: 2048 }, () => first), ...later]
  const { rows, types } = await read(`id,x\n${lines.map((x) => `1,${x}\n`).join('')}`)
  expect([types[1], rows.slice(2048).map(({ x }) => x)]).toEqual([type, values])
})

test.each([
  ['1', '2.5', 'DECIMAL(38,1)', [1, 2.5]],
  ['1', '2.5e0', 'DOUBLE', [1, 2.5]],
  ['', '2', 'BIGINT', [null, 2]],
  ['2024-01-31', '2024-01-31 10:00', 'TIMESTAMP', ['2024-01-31 00:00:00', '2024-01-31 10:00:00']],
  ['12345678901234567', '2.5e0', 'VARCHAR', ['12345678901234567', '2.5e0']],
  ['9'.repeat(38), '0.25', 'VARCHAR', ['9'.repeat(38), '0.25']],
  ['true', '2', 'VARCHAR', ['true', '2']],
  ['"1,5"', 'x', 'VARCHAR', ['1,5', 'x']],
  ['2024-01-31 10:00', '2024-01-31T10:00Z', 'VARCHAR', ['2024-01-31 10:00', '2024-01-31T10:00Z']],
])('keeps %j and %j from two files', async (a, b, type, values) => {
  const files = { 'a.csv': `id,x\n1,${a}\n1,2,3\n1,2,3,4`, 'b.csv': `id,X\n2,${b}` }
  const { rows, types, rejected } = await project(files).read({ path: '*.csv', delimiter: ',', skipRows: 0 })
  expect([types[1], rows.map(({ x }) => x), rejected.length]).toEqual([type, values, 2])
})

test('finds the table in a workbook', async () => {
  const rows = expected.map(({ zip, city, amount, day }) => [null, zip, city, amount, new Date(day)])
  const data = [['Sales'], [], [null, 'zip', 'city', 'amount', 'day'], ...rows]
  const bytes = await writeWorkbook([
    { data: [['Cover']], sheet: 'Cover' },
    { data, sheet: 'Data', dateFormat: 'dd.mm.yyyy' },
  ]).toBuffer()
  expect((await read(bytes, {}, 'a.xlsx')).rows).toEqual(expected)
})

test('reads workbook columns that mix numbers and text', async () => {
  const bytes = await writeWorkbook([
    ['a', 'b'],
    [1.234, 1.234],
    ['(1,000.5)', '5,5'],
  ]).toBuffer()
  expect((await read(bytes, {}, 'a.xlsx')).rows).toEqual([
    { a: 1.234, b: '1.234' },
    { a: -1000.5, b: '5,5' },
  ])
})

test('shows the errors of a workbook, and reports formulas without a result', async () => {
  const parts = unzipSync(
    await writeWorkbook([
      ['a', 'b'],
      [101, { type: 'Formula', value: '1+1' }],
      [2, 2],
    ]).toBuffer(),
  )
  const sheet = 'xl/worksheets/sheet1.xml'
  parts[sheet] = strToU8(
    strFromU8(parts[sheet]!).replace(/<c r="A2"[^>]*><v>101/, '<c r="A2" t="e"><v>#DIV/0!'),
  )
  const { rows, logs } = await read(zipSync(parts), {}, 'a.xlsx')
  expect(rows[0]).toEqual({ a: '#DIV/0!', b: null })
  expect(logs[0]).toContain('1 formulas in the workbook have no stored result')
})

test('never writes text as a formula', async () => {
  const local = project()
  const rows = [{ '=name': '=1+1', n: -5 }]
  await local.write({ path: 'a.csv' }, rows)
  expect(readFileSync(local.path('a.csv'), 'utf8')).toBe("'=name,n\n'=1+1,-5\n")
  await local.write({ path: 'a.xlsx' }, rows)
  expect((await local.read({ path: 'a.xlsx' })).rows).toEqual(rows)
})

test('gives a column of numbers in a workbook one kind of cell', async () => {
  const local = project()
  const columns = [
    { name: 'euros', type: 'DECIMAL(38,12)' },
    { name: 'id', type: 'BIGINT' },
  ]
  const rows = [
    { euros: '1000', id: '7' },
    { euros: '21375.909288275870', id: '1234567890123456' },
  ]
  await local.write({ path: 'a.xlsx' }, rows, { columns })
  expect(await readSheet(local.path('a.xlsx'))).toEqual([
    ['euros', 'id'],
    [1000, '7'],
    [21375.9092882759, '1234567890123456'],
  ])
})

test('applies each drift policy', async () => {
  const local = project({ 'old.csv': 'a,b\n1,2', 'added.csv': 'a,b,c\n1,2,3', 'renamed.csv': 'a,c\n1,3' })
  const { checkpoint } = await local.read({ path: 'old.csv' })
  const next = (path: string, drift: string) => local.read({ path }, { checkpoint, drift })
  await expect(next('added.csv', 'fail')).rejects.toThrow('"c" was added')
  await expect(next('renamed.csv', 'add')).rejects.toThrow('"b" was removed')
  expect((await next('added.csv', 'add')).rows).toEqual([{ a: 1, b: 2, c: 3 }])
  expect((await next('renamed.csv', 'keep')).rows).toEqual([{ a: 1, b: null }])
  expect((await next('*.csv', 'warn')).logs).toEqual(['The columns have changed: "c" was added'])
})

test.each([1, 600])('keeps the nulls and empty texts of a single column, %i times', async (times) => {
  const local = project()
  const rows = Array.from({ length: times }, () => ['first'.repeat(100), null, null, '', 'last'])
    .flat()
    .map((a) => ({ a }))
  await local.write({ path: 'a.csv' }, rows)
  expect(JSON.stringify((await local.read({ path: 'a.csv' })).rows)).toBe(JSON.stringify(rows))
})

test('invents no nulls in a single column, and no numbers from names', async () => {
  for (const text of ['a\nNan\nInf\n\n', 'a\r\r\nNan\r\r\nInf\r\r\n'])
    expect((await read(text)).rows).toEqual([{ a: 'Nan' }, { a: 'Inf' }])
})

test('reads durations, padded codes and early dates as the first visible sheet shows them', async () => {
  const cells = [
    [1.25, '[h]:mm:ss', '30:00:00'],
    [-0.5, '[h]:mm', '-12:00:00'],
    [0.5, 'hh:mm', '12:00:00'],
    [45_292.5, 'hh:mm', '2024-01-01 12:00:00'],
    [1067, '00000', '01067'],
    [10_115, '00000', 10_115],
    [78_051_120, '000-00-0000', '078-05-1120'],
    [1, 'yyyy-mm-dd', '1900-01-01'],
    [61, 'yyyy-mm-dd', '1900-03-01'],
  ] as const
  const data = [
    cells.map((_, index) => `c${index}`),
    cells.map(([value, format]) => ({ type: Number, value, format })),
  ]
  const lookup = [
    ['x', 'y'],
    [1, 2],
  ]
  const parts = unzipSync(
    await writeWorkbook([
      { sheet: 'Lookup', data: lookup },
      { sheet: 'Data', data },
    ]).toBuffer(),
  )
  const book = strFromU8(parts['xl/workbook.xml']!)
  parts['xl/workbook.xml'] = strToU8(book.replace('name="Lookup"', '$& state="hidden"'))
  const { rows } = await read(zipSync(parts), {}, 'a.xlsx')
  expect(Object.values(rows[0])).toEqual(cells.map((cell) => cell[2]))
})

test.each([
  ['prices', ['1.10', '2.50', '3.99'], 'DECIMAL(18,2)'],
  ['versions', ['1.1', '1.9', '1.10'], 'VARCHAR'],
  ['the shortest form', ['1.1', '1.12', '2'], 'DECIMAL(18,2)'],
  ["Python's floats", ['1.1', '1.12', '2.0'], 'DECIMAL(18,2)'],
  [
    'a late trailing zero',
    [...Array.from({ length: 2100 }, (_, n) => `1.${(n % 2) * 11 + 1}`), '1.10'],
    'VARCHAR',
  ],
  ['a late short fraction', [...Array.from({ length: 2100 }, () => '1.10'), '1.1'], 'VARCHAR'],
])('writes %s as the file had them, from one file or several', async (_, values, type) => {
  const text = (list: string[]) => `v\n${list.join('\n')}\n`
  const {
    run,
    path,
    read: readFrom,
  } = project({
    'a.csv': text(values),
    'part1.csv': text(values.slice(0, -1)),
    'part2.csv': text(values.slice(-1)),
  })
  const tasks = {
    a: { read: { path: 'a.csv' } },
    b: { read: { path: 'part*.csv' } },
    c: { inputs: ['a'], write: { path: 'one.csv' } },
    d: { inputs: ['b'], write: { path: 'several.csv' } },
    e: { inputs: ['a'], write: { path: 'one.jsonl' } },
  }
  await run({ tasks })
  for (const name of ['one.csv', 'several.csv']) expect(readFileSync(path(name), 'utf8')).toBe(text(values))
  if (values[2] !== '2.0') expect(readFileSync(path('one.jsonl'), 'utf8').match(/[\d.]+/g)).toEqual(values)
  expect((await readFrom({ path: 'a.csv' })).types).toEqual([type])
})

test('rejects a JSON line with half of a surrogate pair', async () => {
  const { rows, rejected } = await read('{"a":"\\ud83d"}\n{"a":"\\ud83d\\ude00"}\n', {}, 'a.jsonl')
  expect(rows).toEqual([{ a: '😀' }])
  expect(rejected).toEqual([{ reason: expect.stringContaining('surrogate'), row: '{"a":"\\ud83d"}' }])
})

test.each(['a.csv', 'a.jsonl'])('reads Windows-1252 that begins late in a large %s', async (name) => {
  const values = [...Array.from({ length: 1200 }, () => 'x'.repeat(500)), 'Müller £', '€ d’or']
  const lines =
    name === 'a.csv' ? ['n,v', ...values.map((v) => `1,${v}`)] : values.map((v) => JSON.stringify({ v }))
  const bytes = Buffer.from(lines.join('\n').replace('€', '\x80').replace('’', '\x92'), 'latin1')
  await expect(read(bytes, {}, name)).rejects.toThrow('not UTF-8')
  expect((await read(bytes, { encoding: 'windows-1252' }, name)).rows.map(({ v }) => v)).toEqual(values)
})

test.each([
  [['1.5e3', '1e-400']],
  [[...Array.from({ length: 2100 }, () => '1.5e3'), '1.23456789012345678901e+5']],
  [['555 123 456', '601 234 567']],
  [['(1)', '(2)']],
])('keeps as text what a number would change (%#)', async (values) => {
  const { rows } = await read(`k,v\n${values.map((value) => `x,${value}`).join('\n')}`)
  expect(rows.map(({ v }) => v)).toEqual(values)
})

test('reads the doubles that NumPy prints as numbers', async () => {
  expect((await read('k,v\nx,1.000000000000000056e-01\ny,0.000000000000000000e+00')).rows).toEqual([
    { k: 'x', v: 0.1 },
    { k: 'y', v: 0 },
  ])
})

test('refuses SQLite text that is not UTF-8', async () => {
  const { sql, read: readFrom } = project()
  const source = { path: 'a.db', table: 't' }
  sql('a.db', `CREATE TABLE t AS SELECT char(65533) AS s`)
  expect((await readFrom(source)).rows).toEqual([{ s: '\uFFFD' }])
  sql('a.db', `INSERT INTO t VALUES (CAST(x'4dfc6c' AS TEXT))`)
  await expect(readFrom(source)).rejects.toMatchObject({ code: 'value-invalid' })
})

const awkward = ['27" wide', "it's", 'a,b', 'C:\\temp\\', 'two\n# lines', '"', '\\"', 'plain']

test.each([
  ['"', '"', {}],
  ['"', '\\', {}],
  ["'", "'", {}],
  ["'", '\\', { quote: "'" }],
  ['~', '^', { quote: '~', escape: '^', comment: '#' }],
])('reads fields quoted by %s with the escape %s', async (quote, escape, options) => {
  const enclose = (text: string) =>
    quote +
    text.replaceAll(/[^]/g, (each) => (each === quote || each === escape ? escape + each : each)) +
    quote
  // The rows span several pieces of the file.
  const rows = Array.from({ length: 4000 }, (_, id) => ({
    id,
    name: awkward[id % 8]! + awkward[(id >> 3) % 8]!,
  }))
  const lines = rows.map(
    ({ id, name }) => `${id},${enclose(name)}\r\n${'comment' in options ? '# a ~note\r\n' : ''}`,
  )
  expect((await read(`id,name\r\n${lines.join('')}`, options)).rows).toEqual(rows)
})

test('finds an escape that first occurs after the sample, and keeps other backslashes', async () => {
  const { rows } = await read(
    `id,name\n${`1,"${'a'.repeat(200)}"\n`.repeat(2000)}2,"27\\" in C:\\temp"\n3,\\N\n`,
  )
  expect(rows.slice(-2).map(({ name }) => name)).toEqual(['27" in C:\\temp', null])
})

test('takes quotes as text on request, and names the option for comments and unusual delimiters', async () => {
  expect((await read('a,b\n"x,y"\n', { quote: 'none' })).rows).toEqual([{ a: '"x', b: 'y"' }])
  expect((await read('a,b\n1,2\n# note\n3,4\n')).logs.join()).toContain('set comment')
  expect((await read('a,b\n#1,2\n#2\n#3,4\n')).rejected).toHaveLength(1)
  expect((await read('a,b\n1,"x "y" z"\n')).logs.join()).toContain('set quote or escape')
  expect((await read('a b c\n1 x 3\n4 y 6\n')).logs.join()).toContain('set delimiter')
})
