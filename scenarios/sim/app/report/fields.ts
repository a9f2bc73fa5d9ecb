// Flattens a state or a payload into its fields, so that it can be compared later without keeping a copy.
import { inspect } from 'node:util'
import { crc32 } from 'node:zlib'
import { isRef } from '../../../../runtime/messaging/ref.ts'

/** The rest of a larger value is not compared. */
const fieldsKept = 5_000
const depthKept = 12

/** The text of each value, by a path such as `items[2].count`. */
export type Fields = ReadonlyMap<string, string>

export interface Change {
  readonly field: string
  readonly before: string | undefined
  readonly after: string | undefined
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
      for (const [key, one] of value) visit(one, `${path}[${inspect(key)}]`, depth + 1)
    else if (Array.isArray(value) || value instanceof Set)
      for (const [index, one] of [...value].entries()) visit(one, `${path}[${index}]`, depth + 1)
    else
      for (const [key, { value: one }] of Object.entries(Object.getOwnPropertyDescriptors(value)))
        visit(one, path === '' ? key : `${path}.${key}`, depth + 1)
  }
  visit(root, '', 0)
  return fields
}

/** Equal for equal fields, in any order. */
export function digestOf(fields: Fields): number {
  return fields.entries().reduce((sum, [field, text]) => sum + crc32(`${field}=${text}`), 0)
}

export function changesOf(before: Fields, after: Fields): Change[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((field) => before.get(field) !== after.get(field))
    .map((field) => ({ field, before: before.get(field), after: after.get(field) }))
}

export function changesText(changes: readonly Change[], shown: number = Infinity): string {
  const texts = changes
    .slice(0, shown)
    .map(({ field, before = 'none', after = 'none' }) => `${field || 'state'} ${before} → ${after}`)
  return [...texts, ...(changes.length > shown ? [`${changes.length - shown} more`] : [])].join(', ')
}
