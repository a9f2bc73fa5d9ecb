import { expect, test } from 'vitest'
import { checkNoError } from '../../../actors/pipelines/formats/error-footer.ts'

test.each([
  'Error: quota exceeded',
  'An unexpected error occurred',
  'java.sql.SQLException: connection closed',
  'ORA-01555: snapshot too old',
  '504 Gateway Timeout',
  'Query timed out after 30 s',
  'Ошибка: нет доступа',
  '<br /><b>Fatal error</b>: out of memory',
])('%s is refused', (text) => {
  expect(() => checkNoError([[text]], 3)).toThrow(text)
  expect(() => checkNoError([[text, null, '']], 3)).toThrow(text)
})

test.each(['Confidential', 'Errors and omissions excepted', 'Error: 0', 'Failed payments excluded'])(
  '%s is a footer',
  (text) => {
    expect(() => checkNoError([[text]], 3)).not.toThrow()
  },
)

test('a record in a log of errors is no error of the export', () => {
  expect(() => checkNoError([['ERROR', 'disk full']], 2)).not.toThrow()
  expect(() => checkNoError([['Error: disk full']], 1)).not.toThrow()
})
