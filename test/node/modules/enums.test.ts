// Enums whose values come from another file have the members that tsc gives them.
import { runInThisContext } from 'node:vm'
import { expect, test } from 'vitest'
import { transform } from '../../../node/modules/typescript/transform.ts'

test('numbers count on, and strings have no reverse entry', () => {
  const code = transform(
    '/enums.ts',
    '(other) => { enum E { P = other.five, Q, S = other.text }; return E }',
    { options: {} } as never,
  )
  expect(runInThisContext(code)({ five: 5, text: 'paid' })).toEqual({ P: 5, Q: 6, S: 'paid', 5: 'P', 6: 'Q' })
})
