// Redaction of columns whose header says what they hold. All values are made up.
import { expect, test } from 'vitest'
import { transform } from './fixtures.ts'

test('masks a column whose header and values agree, and warns of one that only looks personal', async () => {
  const kept = { order_number: 1000200030, phone_calls: 12, mobile_bytes: 4100200300, contact: 79160000002 }
  const personal = {
    phone_home: 79160000001,
    'ИНН клиента': 123456789047,
    'СНИЛС клиента': 11223344595,
    'ФИО клиента': 'Ким Ен Су',
  }
  const { rows, logs } = await transform({ redact: {} }, [{ ...kept, ...personal }])
  expect(rows).toEqual([
    {
      ...kept,
      phone_home: '[PHONE]',
      'ИНН клиента': '[INN]',
      'СНИЛС клиента': '[SNILS]',
      'ФИО клиента': '[NAME]',
    },
  ])
  expect(logs.filter((line) => line.includes('look like personal'))).toEqual([
    expect.stringContaining('"contact"'),
  ])
})
