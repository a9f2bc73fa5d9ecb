// Reading and scoring CSV series as people save them.
import { expect, test } from 'vitest'
import { scorePoints } from '../../../actors/healing/csv/score-file.ts'
import { readSeries } from '../../../actors/healing/csv/series-file.ts'

const read = (text: string | Buffer, options = {}) => readSeries(Buffer.from(text), options)

test.each([
  'timestamp,value\n2025-03-14 15:00:00,1234.5',
  '\uFEFFLatency report\r\n\r\n Value ; Timestamp \r\n1.234,5;14.03.2025 15:00\r\n;\r\n',
  'sep=,\nTime,ms\n3/14/2025 3:00 PM,"1,234.50"\nTotal,1234.5',
  '1741964400,1234.5',
  '14 March 2025 15:00;1234,5',
  'time,value\n"Fri, 14 Mar 2025 16:00:00 +0100",1234.5',
  'time|value\nMar 14, 2025, 3:00 PM|1,234.5',
  'time,value\nFri Mar 14 15:00:00 2025,1234.5',
  'host|ts|value\na|1741964400000|1.2345e3',
  'timestamp,value\r45730.625,1234.5',
  Buffer.from('\uFEFFtimestamp\tvalue\n2025-03-14T16:00:00+01:00\t1234.5', 'utf16le'),
])('reads form %#', (text) => {
  expect(read(text)).toMatchObject([{ atMs: Date.UTC(2025, 2, 14, 15), value: 1234.5 }])
})

test.each([
  ['', 'it is empty'],
  ['PK\u0003\u0004\u0000', 'not UTF-8 text'],
  ['timestamp,a,b\n1,2,3', 'no column "value"'],
  ['timestamp,value\n1,2,5', 'line 2 has more cells'],
  ['timestamp,value\n2025-02-30,1', '"2025-02-30" in line 2'],
  ['timestamp,value\n31 Feb 2025,1', '"31 Feb 2025" in line 2'],
  ['timestamp,value\n01/02/2025,1', 'the day or the month'],
  ['timestamp;value\n1;1,234', 'thousands separator'],
  ['timestamp,value\n1,up', 'no numbers'],
])('names the problem of %j', (text, problem) => {
  expect(() => read(text)).toThrow(problem)
})

test('scores do not depend on later points, gaps or the order of rows', () => {
  const rows = Array.from({ length: 300 }, (_, index) => `${index * 60},${index === 200 ? 90 : index % 7}`)
  const scores = (lines: string[]) => scorePoints(read(lines.join('\n'))).map((row) => row.anomaly_score)
  const expected = scores(rows)
  expect(expected[200]).toBeGreaterThan(0.9)
  expect(scores(rows.slice(0, 201))).toEqual(expected.slice(0, 201))
  expect(scores(rows.toReversed())).toEqual(expected.toReversed())
  expect(scores([...rows, '61,NaN', '62,', ',5'])).toEqual([...expected, 0, 0, 0])
})

test('reads a year of two digits as pipelines do', () => {
  const years = read('date,value\n31.12.99,1\n01.01.00,2\n1-Jan-68,3\n01.01.69,4')
  expect(years.map(({ atMs }) => new Date(atMs).getUTCFullYear())).toEqual([1999, 2000, 2068, 1969])
})
