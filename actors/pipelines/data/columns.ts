// Column types, SQL quoting, and the text form in which values pass between DuckDB and connectors without loss.
import { Fault } from 'troupe'

/** `type` is a DuckDB type, such as `BIGINT` or `DECIMAL(18,2)`. */
export interface Column {
  readonly name: string
  readonly type: string
  /** Its source lists it under `hide`. */
  readonly isHidden?: boolean
  /** The declaration in a PostgreSQL source, as long as the values are unchanged. */
  readonly postgresType?: string
  readonly postgresEnum?: PostgresEnum
  /** The source's numbers have different scales, so the text form has no trailing zeros. */
  readonly trimsZeros?: boolean
  /** With `trimsZeros`: a whole number is written as `1.0`. */
  readonly keepsPoint?: boolean
  /** Part of the source's primary key. */
  readonly isKey?: boolean
  /** The change column of a capture, as opposed to that of a stored history. */
  readonly isCaptured?: boolean
  /** A query has dropped the change column, but not the deletes, which now look like rows without values. */
  readonly hidesDeletes?: boolean
  /** With `isCaptured`: identifies the captured table. */
  readonly origin?: string | undefined
  /** With `isCaptured`: the rows make sense only in a table that has those of the earlier runs. */
  readonly isIncrement?: boolean
  /** The values of a field of records have decided the type, so later values may change it. */
  readonly inferred?: InferredField
}

/** A `blank` field has had only words for null, such as `N/A`, which are text until a number or date arrives. */
export type FieldKind = 'blank' | 'text' | 'json' | 'number' | 'boolean' | 'date' | 'timestamp' | 'instant'

export interface InferredField {
  readonly kind: FieldKind
  /**
   * How all values so far were written: `plain`, or for times a pattern such as `0000-00-00T00:00:00+02:00`. Undefined
   * if their text cannot be restored from the typed values.
   */
  readonly spelling?: string | undefined
  readonly numbers?: NumberRange | undefined
}

/** All that the type of a column of numbers depends on. */
export interface NumberRange {
  readonly wholeDigits: number
  readonly scale: number
  /** Or a value is not finite. */
  readonly hasExponent: boolean
  readonly fitsDouble: boolean
  readonly fitsBigint: boolean
}

export interface PostgresEnum {
  readonly name: string
  readonly labels: readonly string[]
  readonly isArray: boolean
}

/** Rows in a local Parquet file. */
export interface Table {
  readonly file: string
  readonly columns: readonly Column[]
  readonly rows: number
}

/** Instants are ISO 8601 in UTC, bytes are `\x` and hex digits, and nested values are JSON. */
export type TextRow = (string | null)[]
export type Row = Record<string, unknown>
export type TypeFamily = 'text' | 'number' | 'boolean' | 'time' | 'bytes' | 'json'

export const instantType = 'TIMESTAMP WITH TIME ZONE'

/** In captured changes, this column holds `upsert`, `delete` or `truncate`. Null means `upsert`. */
export const changeColumn = '_change'

/** Columns in one pipeline table. */
export const tableColumnsMax = 2000

export function quoteName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

export function quoteText(text: string): string {
  return `'${text.replaceAll("'", "''")}'`
}

export function nameList(columns: readonly (Pick<Column, 'name'> | string)[]): string {
  return columns.map((column) => quoteName(typeof column === 'string' ? column : column.name)).join(', ')
}

export function scan(table: Table): string {
  return `read_parquet(${quoteText(table.file)}, hive_partitioning = false)`
}

export function hasChanges(table: Table): boolean {
  return table.columns.some(({ name }) => name === changeColumn)
}

/** Gives the columns of a derived table what the source declared about them, where name and type are the same. */
export function withDeclarations(table: Table, origin: readonly Column[]): Table {
  const columns = table.columns.map(
    (column) => origin.find(({ name, type }) => name === column.name && type === column.type) ?? column,
  )
  return { ...table, columns }
}

export function asCaptured(table: Table, origin: string | undefined): Table {
  const index = table.columns.findIndex(({ name }) => name === changeColumn)
  const column = table.columns[index]
  return column === undefined
    ? table
    : { ...table, columns: table.columns.with(index, { ...column, isCaptured: true, origin }) }
}

export function isInteger(type: string): boolean {
  return /^U?(TINYINT|SMALLINT|INTEGER|BIGINT|HUGEINT)$/.test(type)
}

export function scaleOf(type: string): number {
  return Number(/^DECIMAL\(\d+, ?(\d+)\)$/.exec(type)?.[1] ?? 0)
}

export function familyOf(type: string): TypeFamily {
  if (/^(JSON|STRUCT|MAP)|\]$/.test(type)) return 'json'
  if (isInteger(type) || /^(DECIMAL|DOUBLE|FLOAT)/.test(type)) return 'number'
  if (/^(DATE|TIMESTAMP)/.test(type)) return 'time'
  if (type === 'BOOLEAN') return 'boolean'
  return type === 'BLOB' ? 'bytes' : 'text'
}

/** The SQL expression for the text form of a column. */
export function toText({ name, type, trimsZeros, keepsPoint }: Column): string {
  const value = quoteName(name)
  if (keepsPoint === true) return `regexp_replace(${value}::VARCHAR, '(\\.\\d+?)0+$', '\\1')`
  if (trimsZeros === true) return withoutTrailingZeros(`${value}::VARCHAR`)
  if (type === instantType) return `replace(replace(${value}::VARCHAR, ' ', 'T'), '+00', 'Z')`
  if (type === 'BLOB') return `'\\x' || lower(hex(${value}))`
  return familyOf(type) === 'json' && type !== 'JSON' ? `to_json(${value})::VARCHAR` : `${value}::VARCHAR`
}

export function withoutTrailingZeros(text: string): string {
  return `regexp_replace(${text}, '\\.0*$|(\\.\\d*[1-9])0+$', '\\1')`
}

/** SQL for the significant digits of a number's text. */
export const digitsOf = (text: string): string =>
  `trim(regexp_replace(${text}, '[eE][-+]?\\d+$|\\D', '', 'g'), '0')`

/** The inverse of `toText`. */
export function fromText(value: string, type: string): string {
  if (type === 'BLOB') return `from_hex(substr(${value}, 3))`
  return familyOf(type) === 'json' ? `${value}::JSON::${type}` : `${value}::${type}`
}

const significantDigits = (text: string): string => text.replaceAll(/e.*|\D/gi, '').replaceAll(/^0+|0+$/g, '')

/** Whether a JavaScript number keeps every digit of this decimal text. */
export function fitsNumber(text: string): boolean {
  const value = Number(text)
  if (!Number.isFinite(value)) return false
  if (/e/i.test(text)) {
    // Programs print a double in its shortest form, or with a fixed number of digits.
    const given = significantDigits(text)
    const fixed = value.toExponential(Math.min(100, Math.max(0, given.length - 1)))
    return given === significantDigits(String(value)) || given === significantDigits(fixed)
  }
  if (text.length <= 15) return true
  const digits = text.includes('.') ? text.replace(/\.?0*$/, '') : text
  return Math.abs(value) <= Number.MAX_SAFE_INTEGER && String(value) === digits
}

export function requireColumn(columns: readonly Column[], name: string): Column {
  const column = columns.find((candidate) => candidate.name === name)
  if (column !== undefined) return column
  throw new Fault(
    'column-unknown',
    `There is no column ${quoteName(name)}: the columns are ${nameList(columns)}`,
    {
      hint: 'Use one of these names, in the same case.',
    },
  )
}

/** Names blank columns and numbers repeated ones. DuckDB compares names without case. */
export function uniqueNames(names: readonly (string | null)[]): string[] {
  checkColumnCount(names.length)
  // A column of this name would hide the row numbers of a Parquet file.
  const used = new Set(['file_row_number'])
  return names.map((given, index) => {
    const base = given === null || given === '' ? `column${index + 1}` : given
    let name = base
    for (let count = 2; used.has(name.toLowerCase()); count++) name = `${base}_${count}`
    used.add(name.toLowerCase())
    return name
  })
}

export function checkColumnCount(count: number): void {
  if (count <= tableColumnsMax) return
  throw new Fault('table-too-wide', `The data has more than ${tableColumnsMax} columns`, {
    hint: 'Check the delimiter, or split the data.',
  })
}
