// Structural equality for payloads. Refs are compared by path.
import { isDeepStrictEqual } from 'node:util'
import { isRef } from '../../runtime/messaging/ref.ts'
import { isDictionary } from '../../runtime/base/predicates.ts'

/** Deeply compares plain data, arrays, maps, sets and refs. Payloads must be acyclic. */
export function isSamePayload(a: unknown, b: unknown): boolean {
  if (isRef(a) || isRef(b)) return isRef(a) && isRef(b) && a.equals(b)
  if (Array.isArray(a) && Array.isArray(b)) {
    return a.length === b.length && a.every((member, index) => isSamePayload(member, b[index]))
  }
  if (a instanceof Map && b instanceof Map) return isSameCollection([...a], [...b])
  if (a instanceof Set && b instanceof Set) return isSameCollection([...a], [...b])
  if (isDictionary(a) && isDictionary(b)) {
    const keys = Object.keys(a)
    return (
      keys.length === Object.keys(b).length &&
      keys.every((key) => Object.hasOwn(b, key) && isSamePayload(a[key], b[key]))
    )
  }
  return isDeepStrictEqual(a, b)
}

/** Multiset equality. */
function isSameCollection(a: readonly unknown[], b: readonly unknown[]): boolean {
  if (a.length !== b.length) return false
  const left = [...b]
  return a.every((member) => {
    const index = left.findIndex((other) => isSamePayload(member, other))
    if (index >= 0) left.splice(index, 1)
    return index >= 0
  })
}
