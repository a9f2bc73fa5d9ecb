// Compares two states by their values.
import { isDeepStrictEqual } from 'node:util'
import { copyData } from '../../base/copy-data.ts'
import { replaceObjects } from './shared-objects.ts'

const invalidDate = Symbol('invalid date')

export function isSameState(a: unknown, b: unknown, { skipPrototype = false } = {}): boolean {
  const comparable = (state: unknown): unknown =>
    replaceObjects(copyData(state), (one) => {
      if (skipPrototype && Object.getPrototypeOf(one) === null) Object.setPrototypeOf(one, Object.prototype)
      // To `isDeepStrictEqual`, no two invalid dates are equal.
      return one instanceof Date && Number.isNaN(one.getTime()) ? invalidDate : one
    })
  return isDeepStrictEqual(a, b) || isDeepStrictEqual(comparable(a), comparable(b))
}
