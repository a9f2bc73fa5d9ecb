// An import keeps what a table says.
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
