// Calls a definition's `index`.
import { copyData } from '../../base/copy-data.ts'
import { tenantOfPath } from '../../contracts/tenant-key.ts'
import type { ActorDefinition } from '../../definitions/definition.ts'
import type { IndexFields } from '../../contracts/query.ts'

/** Holds the text of `search` on its way to the index, which stores only its words. */
export const searchField = '$search'

/** Holds the tenant of an entity. A query returns it only to Troupe's own caches. */
export const tenantField = '$tenant'

/** Adds what only the path says. The main thread does so, because a worker may have a definition without its app. */
export function withTenantField(
  { belongsToTenants }: Pick<ActorDefinition, 'belongsToTenants'>,
  path: string,
  fields: IndexFields | null,
): IndexFields | null {
  return belongsToTenants && fields !== null ? { ...fields, [tenantField]: tenantOfPath(path) } : fields
}

/** Returns a copy that later changes of the state do not affect. @throws what `index` throws */
export function indexFieldsOf({ spec }: ActorDefinition, state: unknown): IndexFields | null {
  const given = spec.index?.(state)
  if (given === undefined || given === null) return null
  if (typeof given !== 'object' || Symbol.iterator in given || 'then' in given)
    throw new TypeError('index must return an object of fields, or undefined')
  const fields: Record<string, unknown> = { ...given }
  for (const name in fields) {
    const value = fields[name]
    if (typeof value === 'object' && value !== null) fields[name] = copyData(value)
  }
  const text = spec.search?.(state)
  if (typeof text === 'string') fields[searchField] = text
  else if (spec.search !== undefined) throw new TypeError('search must return a string')
  return fields as IndexFields
}

/** The fields that a query returns. */
export function rowFields(fields: IndexFields | null): IndexFields | null {
  if (fields?.[searchField] === undefined) return fields
  const { [searchField]: _, ...returned } = fields
  return returned
}

/** The names of the fields that a query can compare. */
export function comparedFields(
  { spec }: { readonly spec: Pick<ActorDefinition['spec'], 'carries'> },
  fields: IndexFields | null,
): string[] {
  return Object.keys(fields ?? {}).filter(
    (name) => name !== searchField && spec.carries?.includes(name) !== true,
  )
}
