// Preserves what serialization would lose of a state: that an object occurs twice, or that it has no prototype.
import { payloadDepthMax } from '../../protocol/payload.ts'
import { unusedKey } from '../../messaging/ref-keys.ts'
import { copyData } from '../../base/copy-data.ts'
import type { SharedObjects, JournalEvent } from '../../contracts/commit.ts'

/** See `SharedObjects`. */
const noPrototype = 2 ** 31

/** Lists those objects of a serializable value; undefined if there are none. */
export function findSharedObjects(root: unknown): SharedObjects | undefined {
  if (isFlat(root)) return undefined
  const numbers = new Map<object, number>()
  const shared: [number, number][] = []
  let count = 0
  let depth = 0
  const visit = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value
    const number = count++
    const first = numbers.get(value)
    if (first === undefined) {
      numbers.set(value, number)
      if (Object.getPrototypeOf(value) === null) shared.push([noPrototype + number, number])
      // The codec refuses a deeper value, and names its path.
      if (depth++ <= payloadDepthMax) replaceMembers(value, visit)
      depth--
    } else shared.push([number, first])
    return value
  }
  visit(root)
  return shared.length === 0 ? undefined : shared
}

/** Most events have only primitives, and need no table. */
function isFlat(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return true
  if (Object.getPrototypeOf(value) !== Object.prototype) return false
  for (const key in value) if (typeof (value as Record<string, unknown>)[key] === 'object') return false
  return true
}

/** Replaces each copy in a deserialized value with the first occurrence, in place. */
export function restoreSharedObjects(root: unknown, shared: SharedObjects | undefined): void {
  if (shared === undefined) return
  const firstOf = new Map(shared)
  // Holds only completely visited objects, so that a corrupt list cannot create a cycle.
  const visited = new Map<number, object>()
  let count = 0
  const visit = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value
    const number = count++
    const first = firstOf.get(number)
    if (first !== undefined) return visited.get(first) ?? value
    replaceMembers(value, visit)
    if (firstOf.has(noPrototype + number) && Object.getPrototypeOf(value) === Object.prototype)
      Object.setPrototypeOf(value, null)
    visited.set(number, value)
    return value
  }
  visit(root)
}

/** Replaces objects at any depth, in place. `replace` sees each object once, and returns it to keep it. */
export function replaceObjects(root: unknown, replace: (value: object) => unknown): unknown {
  const replacements = new Map<object, unknown>()
  const visit = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value
    if (!replacements.has(value)) {
      replacements.set(value, replace(value))
      replaceMembers(value, visit)
    }
    return replacements.get(value)
  }
  return visit(root)
}

/** An event's payload for a reader, which may change each of its objects in place. */
export function payloadForReader(event: JournalEvent): unknown {
  return event[3] === undefined ? event[1] : unshared(event[1])
}

function unshared(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof Map)
    return new Map(Array.from(value, ([key, member]) => [unshared(key), unshared(member)]))
  if (value instanceof Set) return new Set(Array.from(value, unshared))
  if (Array.isArray(value)) return value.map(unshared)
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype !== null && prototype !== Object.prototype) return copyData(value)
  const copy = Object.fromEntries(Object.entries(value).map(([key, member]) => [key, unshared(member)]))
  return prototype === null ? Object.setPrototypeOf(copy, null) : copy
}

type Replace = (member: unknown) => unknown

/** Visits members in serialization order, and writes only those that change. */
function replaceMembers(container: object, replace: Replace): void {
  if (container instanceof Map) replaceInMap(container, replace)
  else if (container instanceof Set) replaceInSet(container, replace)
  else {
    for (const key of keysOf(container)) {
      const member: unknown = Reflect.get(container, key)
      const replacement = replace(member)
      if (!Object.is(replacement, member)) Reflect.set(container, key, replacement)
    }
  }
}

/** Refs, faults, dates and bytes have no members. */
function keysOf(container: object): Iterable<string | number> {
  if (Array.isArray(container)) return container.keys()
  const prototype: unknown = Object.getPrototypeOf(container)
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null
  return isPlain ? Object.keys(container) : []
}

function replaceInMap(map: Map<unknown, unknown>, replace: Replace): void {
  const entries = Array.from(map, ([key, value]) => [replace(key), replace(value)] as const)
  if (entries.every(([key, value]) => map.has(key) && Object.is(map.get(key), value))) return
  map.clear()
  for (const [key, value] of entries) map.set(unusedKey(map, key), value)
}

function replaceInSet(set: Set<unknown>, replace: Replace): void {
  const members = Array.from(set, (member) => replace(member))
  if (members.every((member) => set.has(member))) return
  set.clear()
  for (const member of members) set.add(member)
}
