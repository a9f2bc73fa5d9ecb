// What an import guesses about a table, and what a user can declare instead.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startNode } from 'troupe'
import { app } from 'troupe/graph'
import { describe, expect, test } from 'vitest'
import { contents, fault, folderWith, open } from './support.ts'

function tablesOf(device) {
  const folder = folderWith()
  return {
    ...device,
    load(text: string, options = {}, file = 'table.csv') {
      writeFileSync(join(folder, file), text)
      return device.import(join(folder, file), undefined, options)
    },
    values: () => contents(device).flatMap(({ properties: { name: _, ...others } }) => Object.values(others)),
  }
}

const typedPrices = 'name,price\na,2.5\nb,2.10\n'

describe('an import', () => {
  const start = async () => tablesOf(await open('laptop'))

  test.each([
    ['name,cross_section\na,1.50\nb,16.00\n', [1.5, 16]],
    ['name,version\na,22.04\nb,22.10\n', ['22.04', '22.10']],
    [typedPrices, ['2.5', '2.10']],
    ['name,share\na,9\nb,81\nc,9\nTotal,100\n', [9, 81, 9]],
    ['name,sales\na,380\nb,240\nTotal,260\n', [260, 380, 240]],
    ['name,sales\na,380\nb,240\nTotal,900\n', [900, 380, 240]],
    ['Report,Sales\nDate,2026-01-31\nname,amount\na,1\n', [1]],
    ['Report,Staff\nBy,Ada\nname,city\na,Rome\n', []],
    ['state;people\nCA;39\nID;2\nCO;6\n', []],
  ])('%j gives %j', async (text, expected) => {
    const { load, values } = await start()
    await load(text)
    expect(values()).toEqual(expected)
  })

  test("next month's table adds to the last one", async () => {
    const { load, graph } = await start()
    await load('id,tags,room\ne1,on-call,12\n', {}, 'january.csv')
    await load('id,pay\ne1,5\n', {}, 'pay.csv')
    const { notes } = await load('id,tags,room\ne1,retired,\n', {}, 'february.csv')
    const { tags, properties } = graph.get('e1')
    expect([tags, properties, notes.length]).toEqual([['on-call', 'retired'], { pay: 5, room: 12 }, 0])
  })

  test.each([
    [typedPrices, { columns: { price: 'text' } }, ['2.5', '2.10']],
    ['name,version\na,1.250\nb,007\n', { columns: { version: 'number' } }, [1.25, 7]],
    [':ID,age\na,7\n', { columns: { age: 'number' } }, [7]],
    ['name,n\na,1\nTotal,1\n', { totals: 'none' }, [1, 1]],
    ['name,n\nSubtotal,5\na,1\nAll regions,9\n', { totals: 'last' }, [5, 1]],
    ['Title,Sales\r\n\r\nname,n\r\na,1\r\n', { headerLine: 3 }, [1]],
  ])('%j with %j gives %j', async (text, options, expected) => {
    const { load, values } = await start()
    expect([(await load(text, options)).problems, values()]).toEqual([[], expected])
  })
})

test.each([
  [typedPrices, {}, '--columns'],
  ['name,n\na,1\nTotal,1\n', {}, '--totals none'],
  ['Report,Sales\nname,n\na,1\n', {}, '--header-line'],
  [':ID,n\na,1\n', {}, '--type'],
  ['name,n\na,x\n', { columns: { n: 'number' } }, 'but has the value'],
  ['name,n\na,1\n', { columns: { m: 'number' } }, 'no CSV table has the column'],
  ['name,n\na,1\n', { headerLine: 9 }, 'line 9 is no header'],
])('the report of %j with %j says "%s"', async (text, options, expected) => {
  expect(JSON.stringify(await tablesOf(await open()).load(text, options))).toContain(expected)
})

test.each([{ columns: { a: 'date' } }, { columns: 'a' }, { totals: true }, { headerLine: 0 }, { type: '' }])(
  'the options %j are refused',
  async (options) => {
    await expect(tablesOf(await open()).load(typedPrices, options)).rejects.toEqual(fault('import-invalid'))
  },
)

test('the command takes declarations', async () => {
  await using node = await startNode({ data: folderWith(), threads: 0, apps: [app] })
  const path = folderWith({
    'item.csv': 'name,price,zip\na,2.5,8000\nb,2.10,8001\n',
    'fits.csv': ':START_ID,:END_ID\na,b\n',
    'needs.json': '[{"from":"a","to":"b"},{"from":"a","to":"b","type":"own"}]',
  })
  await node.apps.call('graph import', {
    path,
    type: '{file}',
    columns: { zip: 'text' },
    totals: 'none',
    headerLine: 1,
  })
  const query = {
    match: [{ from: 'a', to: 'b', as: 'e' }],
    select: ['e', 'b.type', 'b.price', 'b.zip'],
    order: ['e'],
  }
  expect((await node.apps.call('graph query', { query })).rows.map(Object.values)).toEqual(
    ['fits', 'needs', 'own'].map((type) => [type, 'item', '2.10', '8001']),
  )
})
