// Copies a state without the large fields that its user does not read. Such a field is a getter until its first use.
//
// Every object is a real one. Native comparisons and serializers misread a proxy, so a collection is copied whole.
import { fill, freezeCopy, shellOf } from '../../../runtime/base/copy-data.ts'
import { isDictionary } from '../../../runtime/base/predicates.ts'
import { frozenItemsOf } from './frozen-items.ts'

/** A field with more members, at any depth, is copied at its first use. An object with more keys is a collection. */
const eagerMembers = 256

/** Counting the keys of a large object takes as long as copying it, so the answer is remembered. */
const knownLarge = new WeakSet<object>()

const originals = new WeakMap<object, unknown>()

type Fields = Record<string, unknown>

/** Like `copyData`, but valid only while `root` does not change. */
export function lazyCopy<T>(root: T, { isFrozen }: { readonly isFrozen: boolean }): T {
  const copies = new Map<object, object>()
  const items = isFrozen ? frozenItemsOf(root) : undefined
  const copy = (value: unknown, mayDefer: boolean = false): unknown => {
    if (typeof value !== 'object' || value === null) return value
    const known = copies.get(value) ?? items?.copyOf(value)
    if (known !== undefined) return known
    const made = shellOf(value)
    if (made === undefined) return value
    copies.set(value, made)
    if (ArrayBuffer.isView(made)) return made
    if (mayDefer && hasFewFields(value)) copyFields(made as Fields)
    else fill(made, value, copy)
    return isFrozen ? freezeCopy(made) : made
  }
  const copyFields = (made: Fields): void => {
    for (const [name, field] of Object.entries(made)) {
      if (budgetAfter(field, eagerMembers) >= 0) made[name] = copy(field)
      else defer(made, name, () => copy(field, true))
    }
  }
  const made = copy(root, true)
  if (typeof made === 'object' && made !== null) originals.set(made, root)
  return made as T
}

/** What a lazy copy keeps in memory, and its getters hide. Any other value is its own original. */
export function originalOf(value: unknown): unknown {
  return originals.get(value as object) ?? value
}

/** In a frozen object the getter stays, and an assignment throws a TypeError. */
function defer(owner: Fields, name: string, copyField: () => unknown): void {
  let value: unknown
  Object.defineProperty(owner, name, {
    get(): unknown {
      // Finding an earlier copy can cost the whole field, and a view may read the field once for each item.
      value ??= copyField()
      Reflect.defineProperty(owner, name, { value, writable: true })
      return value
    },
    set(this: Fields, next: unknown): void {
      Object.defineProperty(this, name, { value: next, writable: true, enumerable: true, configurable: true })
    },
  })
}

function hasFewFields(value: object): boolean {
  if (!isDictionary(value) || knownLarge.has(value)) return false
  if (Object.keys(value).length <= eagerMembers) return true
  knownLarge.add(value)
  return false
}

/** Subtracts the members of a value from the budget, and stops counting once that is negative. */
function budgetAfter(value: unknown, budget: number): number {
  if (typeof value !== 'object' || value === null || budget < 0) return budget
  const isCollection = Array.isArray(value) || value instanceof Map || value instanceof Set
  if (!isCollection && !hasFewFields(value)) return isDictionary(value) ? -1 : budget
  let left = budget
  for (const member of isCollection ? value.values() : Object.values(value)) {
    left = budgetAfter(member, left - 1)
    if (left < 0) break
  }
  return left
}
