// Computes the patch between two JSON values. Its size follows the change, also for moved and inserted list items.
import { setOwn } from '../../../runtime/base/own-property.ts'
import { isRecord } from '../../../runtime/base/predicates.ts'

/** A shorter string is replaced whole. */
const editedLength = 64

type Fields = Readonly<Record<string, unknown>>

/** A run of old items, a patched old item, or a new one. */
export type ListPart =
  | readonly [start: number, count: number]
  | readonly [at: number, patch: Patch]
  | readonly [item: unknown]

/** Pairs of a member's position in an object or a list, and its patch or its new primitive value. */
export type PositionalPatch = readonly [position: number, ...rest: unknown[]]

export type Patch =
  | PositionalPatch
  | readonly [kind: 'set', value: unknown]
  /** See `FlatView.changesSince`. */
  | readonly [kind: 'leaves', runs: readonly unknown[]]
  | readonly [kind: 'text', keptStart: number, inserted: string, keptEnd: number]
  | readonly [kind: 'list', parts: readonly ListPart[]]
  /** Null removes a field. `order` is present if adding and removing do not give the new order of the keys. */
  | readonly [
      kind: 'fields',
      changes: readonly (readonly [string, Patch | null])[],
      order?: readonly string[],
    ]

/** Undefined if the values are equal. */
export function diff(before: unknown, after: unknown): Patch | undefined {
  if (before === after) return undefined
  if (Array.isArray(before) && Array.isArray(after)) return diffList(before, after)
  if (isRecord(before) && isRecord(after)) return diffFields(before, after)
  if (typeof before === 'string' && typeof after === 'string' && after.length > editedLength) {
    const [start, end] = commonEnds(before, after)
    return ['text', start, after.slice(start, after.length - end), end]
  }
  return ['set', after]
}

/** Like `diff`, and several times shorter for many small changes in a value that keeps its shape, as in a game's tick. */
export function compactDiff(before: unknown, after: unknown): Patch | undefined {
  if (!hasSameShape(before, after)) return diff(before, after)
  const [olds, members] = [Object.values(before as Fields), Object.values(after as Fields)]
  const changes: unknown[] = []
  for (let at = 0; at < members.length; at++) {
    const member = members[at]
    if (member === olds[at]) continue
    const change =
      typeof member === 'number' || typeof member === 'boolean' ? member : compactDiff(olds[at], member)
    if (change !== undefined) changes.push(at, change)
  }
  return changes.length === 0 ? undefined : (changes as unknown as PositionalPatch)
}

function hasSameShape(before: unknown, after: unknown): boolean {
  // A list whose items have moved up, such as a chat's last lines, is better served by `diffList`.
  if (Array.isArray(before) && Array.isArray(after))
    return before.length === after.length && !isEqual(before[1], after[0])
  return isRecord(before) && isRecord(after) && isEqual(Object.keys(before), Object.keys(after))
}

function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (Array.isArray(a))
    return Array.isArray(b) && a.length === b.length && a.every((item, index) => isEqual(item, b[index]))
  if (!isRecord(a) || !isRecord(b)) return false
  const [keys, others] = [Object.keys(a), Object.keys(b)]
  return (
    keys.length === others.length && keys.every((key, at) => key === others[at] && isEqual(a[key], b[key]))
  )
}

/** The lengths of the common prefix, and of the common suffix of the rest. */
function commonEnds(before: ArrayLike<unknown>, after: ArrayLike<unknown>): [number, number] {
  const shorter = Math.min(before.length, after.length)
  let [start, end] = [0, 0]
  while (start < shorter && isEqual(before[start], after[start])) start++
  while (end < shorter - start && isEqual(before[before.length - 1 - end], after[after.length - 1 - end]))
    end++
  return [start, end]
}

function diffFields(before: Fields, after: Fields): Patch | undefined {
  const [oldKeys, keys] = [Object.keys(before), Object.keys(after)]
  const changes: [string, Patch | null][] = []
  for (const key of oldKeys) if (!Object.hasOwn(after, key)) changes.push([key, null])
  for (const key of keys) {
    const patch: Patch | undefined = Object.hasOwn(before, key)
      ? diff(before[key], after[key])
      : ['set', after[key]]
    if (patch !== undefined) changes.push([key, patch])
  }
  if (isEqual(oldKeys, keys)) return changes.length === 0 ? undefined : ['fields', changes]
  const patched = {}
  for (const key of [...oldKeys, ...keys]) if (Object.hasOwn(after, key)) setOwn(patched, key, null)
  return isEqual(Object.keys(patched), keys) ? ['fields', changes] : ['fields', changes, keys]
}

function diffList(before: readonly unknown[], after: readonly unknown[]): Patch | undefined {
  const [start, end] = commonEnds(before, after)
  if (start === before.length && start === after.length) return undefined
  const oldTexts = before.slice(start, before.length - end).map((item) => JSON.stringify(item))
  const texts = after.slice(start, after.length - end).map((item) => JSON.stringify(item))
  const places = new Map<string, number>()
  for (const [index, text] of oldTexts.entries()) if (!places.has(text)) places.set(text, start + index)
  const kept = new Set(texts)
  // Old items that are gone, in order. A new item is probably an edit of the next of them.
  const gone = oldTexts.flatMap((text, index) => (kept.has(text) ? [] : start + index)).toReversed()
  const parts: ListPart[] = []
  let run: [number, number] | undefined
  const copy = (at: number, count: number): void => {
    if (run !== undefined && run[0] + run[1] === at) run[1] += count
    else if (count > 0) parts.push((run = [at, count]))
  }
  copy(0, start)
  for (const [index, text] of texts.entries()) {
    const next = run === undefined ? -1 : run[0] + run[1]
    const at = oldTexts[next - start] === text ? next : places.get(text)
    if (at !== undefined) {
      copy(at, 1)
      continue
    }
    run = undefined
    const [item, edited] = [after[start + index], gone.pop()]
    const patch = edited === undefined ? undefined : diff(before[edited], item)
    const isShorter = patch !== undefined && JSON.stringify(patch).length < text.length
    parts.push(isShorter && edited !== undefined ? [edited, patch] : [item])
  }
  copy(before.length - end, end)
  return ['list', parts]
}
