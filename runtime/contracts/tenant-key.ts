// Finds the tenant in a key or a path. It is the key up to its first slash.
import { escapeText } from '../faults/escape.ts'
import { Fault } from '../faults/fault.ts'
import { decodeKey } from './entity-key.ts'

/** Characters in a tenant's id. */
export const tenantIdMax = 100

export function tenantOfKey(key: string): string {
  const cut = key.indexOf('/')
  return cut < 0 ? key : key.slice(0, cut)
}

/** @param path that of an entity of a tenant's type, of one of its descendants, or of one of their topics */
export function tenantOfPath(path: string): string {
  const start = path.indexOf('/') + 1
  const end = path.indexOf('/', start)
  const segment = path.slice(start, end < 0 ? undefined : end)
  const escape = segment.indexOf('%')
  if (escape < 0) return segment
  // Most ids need no escapes, and decoding the whole key would slow every message.
  if (segment.startsWith('%2F', escape)) return segment.slice(0, escape)
  return tenantOfKey(decodeKey(segment) ?? segment)
}

export function isTenantId(id: unknown): id is string {
  return (
    typeof id === 'string' &&
    id !== '' &&
    id === id.trim() &&
    id.length <= tenantIdMax &&
    !id.includes('/') &&
    id.isWellFormed()
  )
}

/** @param attempt completes "Cannot …" @throws {Fault} `argument-missing` `argument-invalid` */
export function checkTenantId(id: unknown, attempt: string): string {
  if (isTenantId(id)) return id
  if (id === undefined || id === null)
    throw new Fault('argument-missing', `Cannot ${attempt}: "tenant" is missing`, {
      hint: "Add the tenant's id.",
    })
  const given = typeof id === 'string' ? `"${escapeText(id, 120)}"` : `a value of the type ${typeof id}`
  throw new Fault('argument-invalid', `Cannot ${attempt}: ${given} is not the id of a tenant`, {
    hint: `An id has 1 to ${tenantIdMax} characters, no "/", and no space at either end.`,
  })
}
