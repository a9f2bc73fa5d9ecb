// A file that the user has chosen is described to the model, whatever the words of the request.
import { expect, test } from 'vitest'
import { schemaText } from '../../../actors/agents/data/schema.ts'

const tableOf = (name, read) => ({
  name,
  read,
  columns: [{ name: `${name}_sum`, type: 'BIGINT', isNullable: true }],
  primaryKey: [],
  foreignKeys: [],
})

test('a long schema includes the columns of every chosen file', () => {
  const database = Array.from({ length: 150 }, (_, n) =>
    tableOf(`t${n}`, { path: 'a.sqlite', table: `t${n}` }),
  )
  const files = [tableOf('plan', { path: 'plan.csv' }), tableOf('rates', { path: 'b.xlsx', sheet: 'rates' })]
  const text = schemaText([...database, ...files], 'Сравни продажи с планом', 1000)
  expect(text).toMatch(/plan_sum.*rates_sum.*t0_sum/s)
  expect(text).not.toContain('t149_sum')
})

test('a workbook with hundreds of sheets keeps the limit', () => {
  const sheets = Array.from({ length: 300 }, (_, n) => tableOf(`s${n}`, { path: 'b.xlsx', sheet: `s${n}` }))
  const text = schemaText([...sheets, tableOf('plan', { path: 'plan.csv' })], 'Sum s250', 1000)
  expect(text).toMatch(/s250_sum.*plan_sum/s)
  expect(text.length).toBeLessThan(1_100)
})
