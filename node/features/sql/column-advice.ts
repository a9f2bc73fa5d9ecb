// Suggests the line of `columns` that would let a statement compute with a field.
import { isPlainObject } from '../../../runtime/base/predicates.ts'
import { initialFields, kindOf } from '../../../runtime/definitions/sql-tables.ts'
import { unknownKind } from './engine/protocol.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Table } from '../../../runtime/definitions/sql-tables.ts'
import type { ColumnAdvice } from './engine/protocol.ts'

/** For each column of a table that is JSON or a double. */
export function adviceFor({ name: type, spec }: ActorDefinition, { fields, items }: Table): ColumnAdvice[] {
  const initial = items === undefined ? initialFields(spec) : undefined
  return fields.flatMap(([column, kind]) => {
    if (kind !== 'json' && kind !== 'number') return []
    const entry = `${column}: ${kind === 'number' ? "'integer'" : likelyKind(initial?.get(column))}`
    const line = items === undefined ? entry : `${items.field}: [{ ${entry} }]`
    const isDeclared = items !== undefined || Object.hasOwn(spec.columns ?? {}, column)
    return { column, kind, isDeclared, line: `columns: { ${line} } in "${type}"` }
  })
}

/** A default of null or an empty list does not show its kind. A guess would make the type refuse its real values. */
function likelyKind(value: unknown): string {
  if (Array.isArray(value) || value instanceof Set) return `[${likelyKind([...value][0])}]`
  const fields = isPlainObject(value) ? Object.entries(value) : []
  if (fields.length > 0)
    return `{ ${fields.map(([field, inner]) => `${field}: ${likelyKind(inner)}`).join(', ')} }`
  if (isPlainObject(value) || value instanceof Map) return `[{ FIELD: ${unknownKind} }]`
  return kindOf(value) === 'json' ? unknownKind : `'${kindOf(value)}'`
}
