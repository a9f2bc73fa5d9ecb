// Applies a stored change to a state. An entity's memory and every replay use this one function, so they cannot differ.
import { setOwn } from '../../../base/own-property.ts'
import type { Change, Commit, ListPart, StatePatch } from '../../../contracts/commit.ts'

type Fields = Record<string, unknown>
type SavedState = NonNullable<Commit['state']>

export interface ApplyOptions {
  /** Leaves the value as it is, and copies the objects on the changed paths. */
  readonly keepsOriginal?: boolean
  /** Receives each changed collection or object, after its members. */
  readonly changed?: (now: object, before: object, hasOtherKeys: boolean) => void
}

/** Uses up `state` and `patch`. @throws {TypeError} the patch was not made for this state */
export function patchedState({ version, data }: SavedState, { changes, removed }: StatePatch): SavedState {
  return { version, data: changes.reduce((value, change) => applyChange(value, change), data), removed }
}

/** The result contains the new values of `change` itself. @throws {TypeError} the change does not fit the value */
export function applyChange(value: unknown, change: Change, options: ApplyOptions = {}): unknown {
  switch (change[0]) {
    case '=':
      return change[1]
    case 'text': {
      const [, keptStart, inserted, keptEnd] = change
      check(typeof value === 'string' && keptStart + keptEnd <= value.length)
      return value.slice(0, keptStart) + inserted + value.slice(value.length - keptEnd)
    }
    case 'list':
      check(Array.isArray(value))
      return changedList(value, change[1], options)
    case 'members':
      check(value instanceof Set)
      return changedSet(value, change, options)
    case 'keys':
      check(typeof value === 'object' && value !== null)
      return value instanceof Map ? changedMap(value, change, options) : changedRecord(value, change, options)
    default:
      return check(false)
  }
}

function changedList(list: unknown[], parts: readonly ListPart[], options: ApplyOptions): unknown[] {
  const next: unknown[] = []
  let unused = list.length
  for (const part of parts) {
    if (part.length === 1) {
      next.push(part[0])
      continue
    }
    const [start, how] = part
    const count = typeof how === 'number' ? how : 1
    unused -= count
    check(start >= 0 && count > 0 && start + count <= list.length && unused >= 0)
    if (typeof how === 'number') for (let at = start; at < start + count; at++) next.push(list[at])
    else next.push(applyChange(list[start], how, options))
  }
  options.changed?.(next, list, true)
  return next
}

function changedSet(
  set: Set<unknown>,
  [, added, removed]: Change & { 0: 'members' },
  options: ApplyOptions,
): Set<unknown> {
  const next = options.keepsOriginal === true ? new Set(set) : set
  for (const member of removed) check(next.delete(member))
  for (const member of added) next.add(member)
  options.changed?.(next, set, true)
  return next
}

function changedMap(
  map: Map<unknown, unknown>,
  [, changes, removed]: Change & { 0: 'keys' },
  options: ApplyOptions,
): Map<unknown, unknown> {
  const next = options.keepsOriginal === true ? new Map(map) : map
  for (const key of removed) check(next.delete(key))
  for (const [key, change] of changes) next.set(key, applyChange(next.get(key), change, options))
  options.changed?.(next, map, true)
  return next
}

function changedRecord(
  record: object,
  [, changes, removed]: Change & { 0: 'keys' },
  options: ApplyOptions,
): Fields {
  check(Object.getPrototypeOf(record) === Object.prototype)
  const next = (options.keepsOriginal === true ? { ...record } : record) as Fields
  let hasOtherKeys = removed.length > 0
  for (const key of removed)
    check(typeof key === 'string' && Object.hasOwn(next, key) && Reflect.deleteProperty(next, key))
  for (const [key, change] of changes) {
    check(typeof key === 'string')
    const isKnown = Object.hasOwn(next, key)
    hasOtherKeys ||= !isKnown
    setOwn(next, key, applyChange(isKnown ? next[key] : undefined, change, options))
  }
  options.changed?.(next, record, hasOtherKeys)
  return next
}

function check(fits: boolean): asserts fits {
  if (!fits) throw new TypeError('The patch does not fit the state before it')
}
