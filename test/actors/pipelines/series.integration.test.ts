// Files that would give a series a wrong total are read correctly or refused.
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import writeWorkbook from 'write-excel-file/node'
import { runCli } from '../../support/serve.ts'

const sales = (...rows) => `item,amount\n${rows.join('\n')}\n`
const footer = { footerRows: 1 }
const times = { '1.csv': 'id,paid\n1,2026-03-01T22:30:00Z\n', '2.csv': 'id,paid\n2,2026-03-05 23:00:00\n' }
const days = 'SELECT day(paid::DATE) AS n FROM a ORDER BY 1'
const data = [
  ['item', 'amount'],
  ['a', 1],
]
const workbook = await writeWorkbook(['Sales', 'Refunds'].map((sheet) => ({ sheet, data }))).toBuffer()

test.for([
  ['a total with an unusual label', { '1.csv': sales('a,10', 'b,20', 'All stores,30') }, /^n\n30\n$/, footer],
  [
    'a sale that equals the others',
    { '1.csv': sales('A-1,10', 'A-2,20', 'A-3,30') },
    /like a record/,
    footer,
  ],
  ['an export that ends in an error', { '1.csv': sales('a,1', '{"error":"quota"}') }, /no footer/, footer],
  ['an error in plain text', { '1.csv': sales('a,1', 'Error: quota exceeded') }, /is an error/, footer],
  [
    'an error below a note, without a series',
    { '1.csv': sales('a,1', 'Source: shop', 'Error 500') },
    /is an error/,
    { footerRows: 2, series: false },
  ],
  ['a note about errors', { '1.csv': sales('a,1', 'Margin of error: 3 %') }, /^n\n1\n$/, footer],
  ['a customer called Total', { '1.csv': sales('a,5', 'b,6', 'Total Energies,100') }, /has no sum/, footer],
  [
    'a total without a label',
    { '1.csv': sales('a,10', 'b,20', ',30'), '2.csv': sales('c,1') },
    /may be a total/,
  ],
  ['two downloads', { '1 (1).csv': sales('a,1'), '1 (2).csv': sales('a,2') }, /another version/],
  [
    'a copy with semicolons',
    { '01.csv': sales('a,1.00', 'b,2.00'), '1.csv': '\uFEFFitem;amount\r\na;1\r\nb;2' },
    /^n\n3\n$/,
  ],
  ['several sheets', { '1.xlsx': workbook }, /several sheets/, { path: 's_*.xlsx' }],
  ['mixed times', times, /with and without an offset/, {}, days],
  ['declared times', times, /^n\n2\n5\n$/, { types: { paid: 'TIMESTAMPTZ' } }, days],
])('%s', async ([, files, expected, options, sql = 'SELECT sum(amount) AS n FROM a']) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-series-'))
  const at = (name) => join(folder.path, name)
  for (const [name, content] of Object.entries(files)) writeFileSync(at(`s_${name}`), content)
  const tasks = {
    a: { read: { path: 's_*.csv', series: true, ...options } },
    query: { inputs: ['a'], sql },
    load: { inputs: ['query'], write: { path: 'out.csv' } },
  }
  writeFileSync(at('p.json'), JSON.stringify({ name: 'p', timeZone: 'Europe/Moscow', tasks }))
  const { code, stdout, stderr } = await runCli(['pipeline', 'run', at('p.json')])
  expect(code === 0 ? readFileSync(at('out.csv'), 'utf8') : stdout + stderr).toMatch(expected)
})
