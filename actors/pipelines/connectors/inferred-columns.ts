// Lets a column follow a field of records whose type changes, such as a number that turns into text.
//
// A sink marks each column that it creates for a field with the kind and the spelling of the stored values, and changes
// no other column. A load compares that mark with its own values, so the decision needs no memory of the source, and is
// the same after a failed run or a reset. Every converted value is computed here, and a database only stores it. If a
// value would not be the one in its record, the load is refused before any column changes.
import { Fault } from 'troupe'
import {
  instantType,
  nameList,
  quoteName,
  scaleOf,
  scan,
  toText,
  withoutTrailingZeros,
} from '../data/columns.ts'
import { kindOfType } from '../data/field-history.ts'
import { isTime, mayBeNormalized, plainSpelling, writtenText } from '../data/field-spelling.ts'
import { isBlank } from '../data/notations.ts'
import { firstMisfit } from './value-fit.ts'
import type { Column, FieldKind, InferredField, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Capacity } from './value-fit.ts'

export interface StoredColumn {
  readonly name: string
  /** As the database names it. */
  readonly type: string
  readonly comment: string
}

export interface Conversion {
  /** The text columns `printed` and `converted`, with a row for each stored value. */
  readonly replacements: Table
  /** The same as SQL in the dialect of DuckDB. */
  sql(printed: string): string
}

export interface InferredTarget {
  /** Its JSON type sorts keys and rewrites numbers. */
  readonly normalizesJson?: boolean
  /** The type that a new column would get. */
  typeOf(column: Column): Promise<string> | string
  /** A relation whose column `c0` has each stored value but null once, as text. */
  printedValues(name: string): Promise<string> | string
  /** Casts the replacement of each value to the type of `column`. The mark changes atomically with them. */
  convert(column: Column, conversion: Conversion, mark: string): Promise<unknown>
}

export interface FieldChange {
  /** The column after the load. */
  readonly column: Column & { readonly inferred: InferredField }
  /** What happens to the stored values, if anything. */
  readonly stored?: Conversion | 'discard' | undefined
  /** SQL for the values of the load, if they need another type. */
  readonly loaded?: string | undefined
  /** How a value would differ from its record. It continues the name of the column. */
  readonly loss?: string | undefined
}

const typesOfKinds: Readonly<Record<FieldKind, string>> = {
  blank: 'VARCHAR',
  text: 'VARCHAR',
  json: 'JSON',
  number: 'BIGINT',
  boolean: 'BOOLEAN',
  date: 'DATE',
  timestamp: 'TIMESTAMP',
  instant: instantType,
}

export function markOf({ kind, spelling }: InferredField): string {
  return `Troupe: ${kind} field${spelling === undefined ? '' : `, spelling ${spelling}`}`
}

/** Undefined if the column has no mark, or if someone has since given it a type of another kind. */
export async function markedField(
  { name, type, comment }: StoredColumn,
  target: InferredTarget,
): Promise<InferredField | undefined> {
  const [, word = '', spelling] = /Troupe: (\w+) field(?:, spelling (.+))?$/.exec(comment) ?? []
  if (!Object.hasOwn(typesOfKinds, word)) return undefined
  const kind = word as FieldKind
  const created = await target.typeOf({ name, type: typesOfKinds[kind] })
  return kindOfType(created) === kindOfType(type) ? { kind, spelling } : undefined
}

/** The kind of a field that has values of both kinds. */
function commonKind(a: FieldKind, b: FieldKind): FieldKind {
  const kinds = new Set([a, b])
  if (kinds.size === 1) return a
  if (kinds.has('blank') && !kinds.has('json')) return a === 'blank' ? b : a
  return kinds.has('date') && kinds.has('timestamp') ? 'timestamp' : 'text'
}

export interface FieldLoad {
  readonly workspace: Workspace
  readonly target: InferredTarget
  readonly rows: Table
  readonly column: FieldChange['column']
  readonly stored: InferredField
  readonly storedType: string
}

/** Decides how the stored and the loaded values get one type. It changes nothing. */
export async function planField(load: FieldLoad): Promise<FieldChange> {
  const { column, stored } = load
  const { name, inferred: loaded } = column
  const kind = commonKind(stored.kind, loaded.kind)
  const common =
    stored.kind === loaded.kind && stored.spelling === loaded.spelling ? stored.spelling : undefined
  const inferred = { kind, spelling: kind === 'text' ? plainSpelling : common }
  const ofStored = await planStored(load, kind)
  if (typesOfKinds[loaded.kind] === typesOfKinds[kind])
    return { column: { ...column, inferred }, ...ofStored }
  const type = typesOfKinds[kind]
  const change = { column: { name, type, inferred }, ...ofStored }
  if (kind !== 'text') {
    if (loaded.kind === 'blank')
      load.workspace.warn(`${quoteName(name)} has only words for null, which are written as null`)
    return { ...change, loaded: `TRY_CAST(${quoteName(name)} AS ${type})` }
  }
  return {
    ...change,
    loaded: writtenText(toText(column), loaded),
    loss: ofStored.loss ?? spellingLoss(loaded),
  }
}

function spellingLoss({ kind, spelling }: InferredField): string | undefined {
  if (spelling !== undefined) return undefined
  return isTime(kind)
    ? 'needs text, but its times had different forms, offsets or words for null, and would become ISO 8601 in UTC'
    : `needs text, but its ${kind} values had spellings or words for null that their type has not kept`
}

async function planStored(load: FieldLoad, kind: FieldKind): Promise<Pick<FieldChange, 'stored' | 'loss'>> {
  const { workspace, target, column, stored, storedType } = load
  const isSameKind = typesOfKinds[stored.kind] === typesOfKinds[kind]
  if (isSameKind && !(await needsOtherNumberType(load))) return {}
  const values = await workspace.table(`SELECT c0 AS printed FROM ${await target.printedValues(column.name)}`)
  const find = (condition: string): Promise<string | null> =>
    workspace.value(`SELECT left(printed, 40) FROM ${scan(values)} WHERE ${condition} LIMIT 1`)
  // The sink's own check then decides whether the column can take the new values as it is.
  if (
    isSameKind &&
    (await firstMisfit(workspace, values, { name: 'printed', type: 'VARCHAR' }, numberCapacity(column))) !==
      null
  )
    return {}
  if (stored.kind === 'blank') {
    const other = await find(`NOT ${isBlank('printed')}`)
    if (other !== null) throw foreignValue(column.name, other)
    const word = await find('true')
    const loss = `needs ${column.type}, in which stored words such as "${word}" would become null`
    return { stored: 'discard', loss: word === null ? undefined : loss }
  }
  const sql = (printed: string): string =>
    kind === 'text' ? writtenText(printed, stored) : typedText(printed, column.type)
  const replacements = await workspace.table(
    `SELECT printed, ${sql('printed')} AS converted FROM ${scan(values)}`,
  )
  const invalid = await workspace.value(
    `SELECT left(printed, 40) FROM ${scan(replacements)} WHERE converted IS NULL LIMIT 1`,
  )
  if (invalid !== null) throw foreignValue(column.name, invalid)
  let loss = kind === 'text' ? spellingLoss(stored) : undefined
  if (
    stored.kind === 'json' &&
    target.normalizesJson === true &&
    (await find(mayBeNormalized('printed'))) !== null
  )
    loss = `needs text, but its ${storedType} column has not kept the order of keys and the form of numbers`
  return { stored: { replacements, sql }, loss }
}

function typedText(printed: string, type: string): string {
  const text = `TRY_CAST(${printed} AS ${type})::VARCHAR`
  return scaleOf(type) > 0 ? withoutTrailingZeros(text) : text
}

/** Sinks add digits to an exact type themselves. This is about changing between an exact type and floating point. */
async function needsOtherNumberType({
  workspace,
  target,
  rows,
  column,
  storedType,
}: FieldLoad): Promise<boolean> {
  if (column.inferred.kind !== 'number') return false
  if (/double|float/i.test(storedType))
    return (await firstMisfit(workspace, rows, column, { kind: 'float', type: 'DOUBLE' })) !== null
  // In SQLite, only DECIMAL_TEXT keeps more digits than floating point does.
  const needsText = (await target.typeOf(column)).includes('_TEXT') && !storedType.includes('_TEXT')
  return column.type === 'DOUBLE' || needsText
}

function numberCapacity({ type }: Column): Capacity {
  if (type === 'DOUBLE') return { kind: 'float', type }
  const precision = Number(/\d+/.exec(type)?.[0] ?? 19)
  return { kind: 'decimal', scale: scaleOf(type), wholeDigits: precision - scaleOf(type) }
}

function foreignValue(name: string, value: string): Fault {
  return new Fault(
    'value-invalid',
    `The column ${quoteName(name)} needs another type, but its value "${value}" cannot be converted`,
    {
      hint: 'Correct that value in the target, or change the type of the column yourself.',
    },
  )
}

export function lossRefused(changes: readonly { column: Column; loss?: string | undefined }[]): Fault {
  const causes = changes.slice(0, 3).map(({ column, loss }) => `${quoteName(column.name)} ${loss}`)
  return new Fault('value-invalid', `The load would change values: ${causes.join('; ')}`, {
    hint: `Nothing was written. To accept that, add convert: [${nameList(changes.map(({ column }) => column))}] to the sink. To keep every value as written, declare VARCHAR under types of the source, and load a new table after "pipeline reset".`,
  })
}
