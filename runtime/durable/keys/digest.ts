// Hashes the scope of an idempotency key, and the payload that it was used with.
import { isRef } from '../../messaging/ref.ts'

/** 132 bits of SHA-256. */
const digestCharacters = 22

export function digestOf(text: string): string {
  // Loaded on first use, because most threads never need it.
  return process.getBuiltinModule('node:crypto').hash('sha256', text, 'base64url').slice(0, digestCharacters)
}

/** In the form of version 4, which schemas and databases accept. */
export function uuidOf(seed: string): string {
  const hex = Buffer.from(digestOf(seed), 'base64url').toString('hex')
  return hex.replace(/^(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-')
}

/** Equal for payloads that differ only in the order of fields, or in fields that are undefined. */
export function payloadDigest(payload: unknown): string {
  const parts: string[] = []
  const ancestors = new Set<object>()
  const add = (value: unknown): void => {
    if (typeof value === 'string') parts.push(JSON.stringify(value))
    else if (typeof value !== 'object' || value === null) parts.push(scalarText(value))
    else if (ancestors.has(value)) parts.push('cycle')
    else {
      const [type, members] = describe(value)
      ancestors.add(value)
      parts.push(`${type}(`)
      for (const member of members) add(member)
      parts.push(')')
      ancestors.delete(value)
    }
  }
  add(payload)
  return digestOf(parts.join())
}

function scalarText(value: unknown): string {
  if (typeof value === 'bigint') return `${value}n`
  return typeof value === 'function' ? 'function' : String(value)
}

function describe(value: object): readonly [type: string, members: Iterable<unknown>] {
  if (Array.isArray(value)) return ['list', value]
  if (isRef(value)) return ['ref', [value.path]]
  if (value instanceof Date) return ['date', [value.getTime()]]
  if (value instanceof Map) return ['map', value]
  if (value instanceof Set) return ['set', value]
  if (value instanceof RegExp) return ['regexp', [String(value)]]
  if (value instanceof Error) return ['error', [value.name, value.message]]
  if (value instanceof ArrayBuffer) return ['bytes', [Buffer.from(value).toString('base64')]]
  if (ArrayBuffer.isView(value))
    return ['bytes', [Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64')]]
  const fields = Object.entries(value).filter(([, field]) => field !== undefined)
  return ['object', fields.toSorted(([a], [b]) => (a < b ? -1 : 1)).flat()]
}
