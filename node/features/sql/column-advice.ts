// Suggests the line of `columns` that would let a statement compute with a field.
import { isPlainObject } from '../../../runtime/base/predicates.ts'
import { initialFields, kindOf, kindText } from '../../../runtime/definitions/sql-tables.ts'
import type { ColumnKind } from '../../../runtime/contracts/sql.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Table } from '../../../runtime/definitions/sql-tables.ts'
import type { ColumnAdvice } from './engine/protocol.ts'

/** For each column of a table that is JSON or a double. */
export function adviceFor({ name: type, spec }: ActorDefinition, { fields, items }: Table): ColumnAdvice[] {
  const initial = items === undefined ? initialFields(spec) : undefined
  return fields.flatMap(([column, kind]) => {
    if (kind !== 'json' && kind !== 'number') return []
    const entry = `${column}: ${kindText(kind === 'number' ? 'integer' : likelyKind(initial?.get(column)), "'")}`
    const line = items === undefined ? entry : `${items.field}: [{ ${entry} }]`
    const isDeclared = items !== undefined || Object.hasOwn(spec.columns ?? {}, column)
    return { column, kind, isDeclared, line: `columns: { ${line} } in "${type}"` }
  })
}

/** A default of null or an empty list does not show its kind, so the suggestion is a string. */
function likelyKind(value: unknown): ColumnKind {
  if (Array.isArray(value) || value instanceof Set) return [likelyKind([...value][0])]
  if (isPlainObject(value) && Object.keys(value).length > 0)
    return Object.fromEntries(Object.entries(value).map(([field, inner]) => [field, likelyKind(inner)]))
  if (isPlainObject(value) || value instanceof Map) return [{ FIELD: 'string' }]
  return kindOf(value) === 'json' ? 'string' : kindOf(value)
}
