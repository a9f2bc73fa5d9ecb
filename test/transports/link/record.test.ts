// Checks the record kinds against docs/internals/wire.md.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import * as record from '../../../transports/link/record.ts'

test('docs/internals/wire.md has all kinds of records, with their numbers', () => {
  const page = readFileSync(new URL('../../../docs/internals/wire.md', import.meta.url), 'utf8')
  const [, table = ''] = page.split('| kind | name | lane | means |')
  const rows = table.split('\n\n', 1)[0]!.split('\n').slice(2)
  const told = rows.flatMap((row) => {
    const [, numbers = '', names = ''] = row.split('|')
    const own = numbers.split(',').map(Number)
    return names.split(',').map((name, index) => [name.trim(), own[index]])
  })
  const kinds = Object.entries(record).filter(
    ([name, value]) => typeof value === 'number' && !/Flag|Mask/.test(name),
  )
  expect(Object.fromEntries(told)).toEqual(Object.fromEntries(kinds))
})
