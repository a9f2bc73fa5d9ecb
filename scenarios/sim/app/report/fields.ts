// Flattens a state or a payload into its fields, so that it can be compared later without keeping a copy.
import { inspect } from 'node:util'
import { crc32 } from 'node:zlib'
import { isRef } from '../../../../runtime/messaging/ref.ts'
import { ownProperty } from '../../../../runtime/base/own-property.ts'

/** The rest of a larger value is not compared. */
const fieldsKept = 5_000
const depthKept = 12
const replyValuesKept = 500

/** The text of each value, by a path such as `items[2].count`. */
export type Fields = ReadonlyMap<string, string>

export interface Change {
  readonly field: string
  readonly before: string | undefined
  readonly after: string | undefined
  /** The line of the assignment, if it is known. */
  place?: string | undefined
}

export function fieldsOf(root: unknown): Fields {
  const fields = new Map<string, string>()
  function visit(value: unknown, path: string, depth: number): void {
    if (value === undefined || fields.size >= fieldsKept || depth > depthKept) return
    if (isRef(value)) fields.set(path, value.path)
    else if (
      typeof value !== 'object' ||
      value === null ||
      value instanceof Date ||
      ArrayBuffer.isView(value)
    )
      fields.set(path, inspect(value, { breakLength: Infinity, compact: true }))
    else if (value instanceof Map)
      for (const [key, one] of value) visit(one, fieldPath(path, value, inspect(key)), depth + 1)
    else if (Array.isArray(value) || value instanceof Set)
      for (const [index, one] of [...value].entries())
        visit(one, fieldPath(path, value, String(index)), depth + 1)
    else
      for (const key of Object.getOwnPropertyNames(value))
        visit(ownProperty(value, key)?.value, fieldPath(path, value, key), depth + 1)
  }
  visit(root, '', 0)
  return fields
}

export function fieldPath(path: string, container: object, key: string): string {
  if (Array.isArray(container) || container instanceof Map || container instanceof Set)
    return `${path}[${key}]`
  return path === '' ? key : `${path}.${key}`
}

/** Equal for equal fields, in any order. */
export function digestOf(fields: Fields): number {
  return fields.entries().reduce((sum, [field, text]) => sum + crc32(`${field}=${text}`), 0)
}

/** Each value of a reply, with the fields of the state from which it may come. A computed value has none. */
export function valuesOf(reply: unknown, state: Fields): Map<string, string[]> {
  const replied = fieldsOf(reply).entries().take(replyValuesKept).toArray()
  const stored = Map.groupBy(replied.length === 0 ? [] : state.keys(), (field) => state.get(field))
  return new Map(
    Array.from(
      Map.groupBy(replied, ([, value]) => value),
      ([value, own]) => [
        value,
        own.every(([field]) => state.get(field) === value)
          ? own.map(([field]) => field)
          : (stored.get(value) ?? []),
      ],
    ),
  )
}

export function changesOf(before: Fields, after: Fields): Change[] {
  const changes = differencesOf(before, after)
  const lists = new Set(changes.flatMap(({ field }) => /^(.*?)\[\d+]/.exec(field)?.[1] ?? []))
  if (lists.size === 0) return changes
  const [old, next] = [new Map(before), new Map(after)]
  for (const list of lists) dropShiftedItems(list, old, next)
  return differencesOf(old, next)
}

function differencesOf(before: Fields, after: Fields): Change[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((field) => before.get(field) !== after.get(field))
    .map((field) => ({ field, before: before.get(field), after: after.get(field) }))
}

/** The items after an inserted or removed one have only moved, which is no change of theirs. */
function dropShiftedItems(list: string, before: Map<string, string>, after: Map<string, string>): void {
  const [old, next] = [itemsOf(list, before), itemsOf(list, after)]
  if (old.length === next.length) {
    // A list of the latest items drops its first for each new one.
    const [stayed, moved] = [old.slice(1), next.slice(0, -1)]
    if (
      stayed.length < 2 ||
      old[0]?.text === next[0]?.text ||
      stayed.some(({ text }, index) => text !== moved[index]?.text)
    )
      return
    for (const field of stayed.flatMap(({ fields }) => fields)) before.delete(field)
    for (const field of moved.flatMap(({ fields }) => fields)) after.delete(field)
    return
  }
  const differing = old.findIndex((item, index) => item.text !== next[index]?.text)
  const firstMoved = differing < 0 ? old.length : differing
  while (Math.min(old.length, next.length) > firstMoved && old.at(-1)?.text === next.at(-1)?.text) {
    for (const field of old.pop()?.fields ?? []) before.delete(field)
    for (const field of next.pop()?.fields ?? []) after.delete(field)
  }
}

function itemsOf(list: string, fields: Fields): { readonly fields: string[]; readonly text: string }[] {
  const own = fields.keys().filter((field) => field.startsWith(`${list}[`))
  const items = Map.groupBy(own, (field) => field.slice(0, field.indexOf(']', list.length) + 1))
  // A map may have numeric keys too.
  if (items.keys().some((item, index) => item !== `${list}[${index}]`)) return []
  return Array.from(items, ([item, parts]) => ({
    fields: parts,
    text: parts.map((field) => `${field.slice(item.length)}=${fields.get(field)}`).join(),
  }))
}

/** @param withPlaces names the line after the last of the changes that it has made in a row */
export function changesText(
  changes: readonly Change[],
  shown: number = Infinity,
  withPlaces = false,
): string {
  const texts = changes
    .slice(0, shown)
    .map(({ field, before = 'none', after = 'none', place }, index, listed) => {
      const isPlaced = withPlaces && place !== undefined && place !== listed[index + 1]?.place
      return `${field || 'state'} ${before} → ${after}${isPlaced ? ` (${place})` : ''}`
    })
  return [...texts, ...(changes.length > shown ? [`${changes.length - shown} more`] : [])].join(', ')
}

/** Without the keys of lists and maps. */
export function shapeOf(field: string): string {
  return field.replaceAll(/\[.*?]/g, '[]').replaceAll(/\.[^.[]*\d[^.[]*/g, '.*')
}

/** By how much it has changed a number. */
export function stepOf({ before = '0', after = '0' }: Change): number {
  return Number(after) - Number(before)
}
