import { expect, test } from 'vitest'
import { defineCron } from 'troupe'

test('a misspelt option of a retry policy is refused', () => {
  expect(() => defineCron('job', { run() {}, retry: { attempts: 20 } as never })).toThrow(
    'no option "attempts"',
  )
})
