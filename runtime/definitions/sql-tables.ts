// The SQL tables of an entity type. They depend only on its definition, and never on the stored states.
import { Fault } from '../faults/fault.ts'
import { isPlainObject } from '../base/predicates.ts'
import type { ColumnKind, ValueKind } from '../contracts/sql.ts'

const kinds: readonly unknown[] = [
  'string',
  'number',
  'integer',
  'boolean',
  'bigint',
  'date',
  'json',
] satisfies ValueKind[]

export type Column = readonly [name: string, kind: ColumnKind]

export interface Table {
  readonly name: string
  /** Without `_key` and `_id`. */
  readonly fields: readonly Column[]
  /** For a table of items: the state's field that has them, and the kind of `_id`. */
  readonly items?: { readonly field: string; readonly idKind: 'integer' | 'string' }
}

interface Tabled {
  readonly name: string
  readonly spec: { readonly columns?: object | undefined; state?(key: string): unknown }
}

/** The type's own table comes first. @throws {Fault} `definition-invalid` */
export function tablesOf({ name, spec }: Tabled): Table[] {
  const refuse = (problem: string): never => {
    throw new Fault('definition-invalid', `Cannot make the SQL tables of "${name}": ${problem}`, {
      hint: `In "columns", give a field one of ${kinds.join(', ')}, or [kind] for a list, { field: kind } for an object, false, or [{ field: kind }] for a table of its items.`,
    })
  }
  const checkNames = (names: readonly string[]): void => {
    const seen = new Set<string>()
    const repeated = names.find((one) => seen.size === seen.add(one.toLowerCase()).size)
    if (repeated !== undefined) refuse(`the name "${repeated}" occurs twice, ignoring case`)
  }
  const checked = (field: string, kind: unknown): Column => {
    if (Array.isArray(kind) && kind.length === 1) checked(field, kind[0])
    else if (isPlainObject(kind) && Object.keys(kind).length > 0)
      checkNames(Object.entries(kind).map(([one, inner]) => checked(`${field}.${one}`, inner)[0]))
    else if (!kinds.includes(kind)) refuse(`"${field}" has no valid kind`)
    return [field, kind as ColumnKind]
  }
  const initial = initialFields(spec)
  const declared = new Map<string, unknown>(Object.entries(spec.columns ?? {}))
  const own: Column[] = []
  const tables: Table[] = [{ name, fields: own }]
  for (const field of new Set([...initial.keys(), ...declared.keys()])) {
    const given = declared.get(field) ?? kindOf(initial.get(field))
    if (Array.isArray(given) && given.length === 1 && isPlainObject(given[0])) {
      const fields = Object.entries(given[0]).map(([one, kind]) => checked(one, kind))
      const idKind = Array.isArray(initial.get(field)) ? 'integer' : 'string'
      tables.push({ name: `${name}_${field}`, fields, items: { field, idKind } })
    } else if (given !== false) own.push(checked(field, given))
  }
  checkNames(tables.map((table) => table.name))
  for (const table of tables) checkNames(columnsOf(table).map(([one]) => one))
  return tables
}

export function columnsOf({ fields, items }: Table): Column[] {
  return [['_key', 'string'], ...(items === undefined ? [] : [['_id', items.idKind] as const]), ...fields]
}

export function kindOf(value: unknown): ValueKind {
  const type = typeof value
  if (type === 'string' || type === 'number' || type === 'boolean' || type === 'bigint') return type
  return value instanceof Date ? 'date' : 'json'
}

export function isListKind(kind: ColumnKind): kind is readonly [ColumnKind] {
  return Array.isArray(kind)
}

/** As it is written in `columns`. */
export function kindText(kind: ColumnKind): string {
  if (typeof kind === 'string') return kind
  if (isListKind(kind)) return `[${kindText(kind[0])}]`
  const fields = Object.entries(kind).map(([field, inner]) => `${field}: ${kindText(inner)}`)
  return `{ ${fields.join(', ')} }`
}

export function initialFields(spec: Tabled['spec']): Map<string, unknown> {
  try {
    const state = spec.state?.('key')
    return new Map(
      typeof state === 'object' && state !== null && !Array.isArray(state) ? Object.entries(state) : [],
    )
  } catch {
    // The factory accepts only keys of a certain form, so only the declared columns are known.
    return new Map()
  }
}
