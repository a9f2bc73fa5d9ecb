// Builds a table from JavaScript objects whose keys and types may vary.
import { nullWords } from 'troupe/tables'
import { checkColumnCount, familyOf, quoteName, tableColumnsMax, uniqueNames } from './columns.ts'
import { isExactNumber, isRecord, parseDataJson, stringifyMarked } from './json.ts'
import { typeColumns } from './typing.ts'
import type { ColumnPlan } from './column-profile.ts'
import type { Column, Row, Table, TextRow, TypeFamily } from './columns.ts'
import type { Spool } from './spool.ts'
import type { TypingOptions } from './typing.ts'
import type { Workspace } from './workspace.ts'

/** The only column of a table that has no rows and whose columns are unknown. */
const placeholderColumn = '_empty'

interface Field {
  readonly index: number
  readonly families: Set<TypeFamily>
  /** See `ColumnPlan`. */
  startsWithText?: boolean
  hasExactNumber?: boolean
}

export class RecordWriter {
  readonly #workspace: Workspace
  readonly #spool: Spool
  readonly #columns = new Map<string, Field>()
  #hasQuotedNumber = false

  constructor(workspace: Workspace) {
    this.#workspace = workspace
    this.#spool = workspace.spool()
  }

  get rows(): number {
    return this.#spool.rows
  }

  /** The table gets these columns even if no record has them. */
  declare(names: readonly string[]): void {
    for (const name of names) this.#column(name)
  }

  /** Anything but an object goes into the column `value`. Rejects a record with text that is not valid Unicode. */
  add(record: unknown): void {
    const entries = Object.entries(isRecord(record) ? record : { value: record })
    const invalid = entries.find(([name, value]) => !name.isWellFormed() || hasLoneSurrogate(value))
    if (invalid !== undefined) {
      const reason = `${quoteName(invalid[0])} has half of a surrogate pair, which UTF-8 cannot store`
      this.#workspace.reject(
        reason,
        JSON.stringify(record, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value)),
      )
      return
    }
    const row: TextRow = []
    for (const [name, value] of entries) {
      const column = this.#column(name)
      if (value === null || value === undefined) continue
      const [family, text] = encodeValue(value)
      if (family === 'json' && !this.#hasQuotedNumber && hasNonFinite(value, text)) {
        this.#hasQuotedNumber = true
        this.#workspace.warn(
          `${quoteName(name)} has NaN or Infinity inside a nested value, where JSON keeps it only as text`,
        )
      }
      column.families.add(family)
      if (column.startsWithText === undefined && !nullWords.includes(text.trim()))
        column.startsWithText = family === 'text'
      if (family === 'number' && typeof value !== 'number') column.hasExactNumber = true
      row[column.index] = text
    }
    this.#spool.add(row)
  }

  /** Adds a JSON text, or rejects it. `place` names it in the reason, and `extra` has further columns. */
  addJson(text: string, place: string, extra?: Row): void {
    let record
    try {
      record = parseDataJson(text)
    } catch {
      this.#workspace.reject(`${place} is not valid JSON`, text)
      return
    }
    const fields =
      extra === undefined ? record : { ...(isRecord(record) ? record : { value: record }), ...extra }
    if (isRecord(fields) && text.length > tableColumnsMax && Object.keys(fields).length > tableColumnsMax)
      this.#workspace.reject(`${place} has more than ${tableColumnsMax} fields`, text)
    else this.add(fields)
  }

  /** @param origin the columns that the records were made from, whose numbers and bytes may be strings */
  finish(options: TypingOptions = {}, origin: readonly Column[] = []): Promise<Table> {
    const fields = [...this.#columns.keys()]
    const named = options.fieldNames?.assign(fields) ?? uniqueNames(fields)
    const expected = [
      ...(this.rows === 0 ? (options.previous ?? []).map(({ name }) => name) : []),
      ...Object.keys(options.types ?? {}).filter((name) => name !== '*'),
    ]
    const names = uniqueNames([...new Set([...named, ...expected])])
    const plans = Array.from(names.length === 0 ? [placeholderColumn] : names, (name, index) => {
      const key = fields[index]
      const field = key === undefined ? undefined : this.#columns.get(key)
      const { families = [], startsWithText, hasExactNumber } = field ?? {}
      const fallback = origin.find((column) => column.name === (key ?? name))?.type
      return { ...planOf(name, [...families], fallback), startsWithText, hasExactNumber }
    })
    return typeColumns(this.#workspace, this.#spool.relation(plans.length), plans, options)
  }

  #column(name: string): Field {
    let column = this.#columns.get(name)
    if (column === undefined) {
      column = { index: this.#columns.size, families: new Set() }
      this.#columns.set(name, column)
      checkColumnCount(this.#columns.size)
    }
    return column
  }
}

function hasLoneSurrogate(value: unknown): boolean {
  if (typeof value === 'string') return !value.isWellFormed()
  if (Array.isArray(value)) return value.some(hasLoneSurrogate)
  if (!isRecord(value) || value instanceof Uint8Array) return false
  return Object.keys(value).some((key) => !key.isWellFormed() || hasLoneSurrogate(value[key]))
}

function hasNonFinite(value: unknown, text: string): boolean {
  return /NaN"|Infinity"/.test(text) && text !== JSON.stringify(value)
}

/** JSON text that is stored as it is, even if it is a string or a number. */
export class JsonText {
  readonly #text: string

  constructor(text: string) {
    this.#text = text
  }

  toString(): string {
    return this.#text
  }

  toJSON(): unknown {
    return parseDataJson(this.#text)
  }
}

/** The family and text form of a value that is not null. */
export function encodeValue(value: unknown): [TypeFamily, string] {
  if (typeof value === 'string') return ['text', value.toWellFormed()]
  if (typeof value === 'number' || typeof value === 'bigint') return ['number', String(value)]
  if (typeof value === 'boolean') return ['boolean', String(value)]
  if (isExactNumber(value)) return ['number', value.rawJSON]
  if (value instanceof Date) return ['text', value.toISOString()]
  if (value instanceof Uint8Array) return ['bytes', `\\x${Buffer.from(value).toString('hex')}`]
  return ['json', value instanceof JsonText ? value.toString() : stringifyMarked(value, '')]
}

export function planOf(name: string, seen: readonly TypeFamily[], fallback: string | undefined): ColumnPlan {
  const only = seen.length === 1 ? seen[0] : undefined
  if (only === 'json') return { name, type: 'JSON' }
  if (only === 'bytes' || (only === 'text' && fallback === 'BLOB')) return { name, type: 'BLOB' }
  const stringFamily = fallback === undefined ? 'time' : familyOf(fallback)
  const families = seen.map((family) => (family === 'text' ? stringFamily : family))
  return { name, fallback, families: seen.length === 0 ? undefined : families }
}

/** A table of these objects. With `columns`, it has exactly those columns and types. */
export function tableOf(
  workspace: Workspace,
  rows: Iterable<unknown>,
  columns?: readonly Column[],
): Promise<Table> {
  if (columns === undefined) {
    const writer = new RecordWriter(workspace)
    for (const row of rows) writer.add(row)
    return writer.finish()
  }
  const spool = workspace.spool()
  for (const row of rows) {
    const values = columns.map(({ name }) => (isRecord(row) ? (row[name] ?? null) : null))
    spool.add(values.map((value) => (value === null ? null : encodeValue(value)[1])))
  }
  return typeColumns(workspace, spool.relation(columns.length), columns)
}

export function hasUnknownColumns({ rows, columns }: Pick<Table, 'rows' | 'columns'>): boolean {
  return rows === 0 && columns[0]?.name === placeholderColumn
}
