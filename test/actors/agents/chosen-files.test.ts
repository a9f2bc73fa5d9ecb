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
