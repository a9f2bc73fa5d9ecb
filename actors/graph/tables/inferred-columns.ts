// Reads the cells of a table whose header declares no types.
import { exportColumns, formula, jsonColumns } from '../files/csv.ts'
import { isAmbiguousNumber, isExactDecimal } from '../files/record.ts'
import { DecimalSpellings } from './decimal-spellings.ts'
import { RowKinds } from './row-kinds.ts'
import { columnsOption, declaredTypeOf } from './declarations.ts'
import { declaredValueOf } from './declared-columns.ts'
import { tryParseJson } from '../../shared/values.ts'
import type { TableDeclarations } from './declarations.ts'
import type { Row, RowKind } from '../files/record.ts'
import type { Columns } from './columns.ts'

export const keyColumns: ReadonlySet<string> = new Set([
  'id',
  'title',
  'name',
  'label',
  'from',
  'to',
  'source',
  'target',
])
const knownColumns = new Set([...keyColumns, ...exportColumns])

export function columnName(cell: string): string {
  return cell.replaceAll('"', '').trim().toLowerCase()
}

export class InferredColumns implements Columns {
  readonly isExact: boolean
  readonly names: readonly string[]
  readonly #columns: Column[]
  readonly #kinds: RowKinds

  constructor(header: readonly string[], reading: TableDeclarations) {
    const names = header.map((name) => (knownColumns.has(columnName(name)) ? columnName(name) : name))
    const repeated = names.find((name, index) => name !== '' && names.indexOf(name) < index)
    if (repeated !== undefined) throw new Error(`the column "${repeated}" appears twice`)
    this.isExact = names.join() === exportColumns.join()
    this.#columns = names.map((name, index) => new Column(name || `column ${index + 1}`, reading))
    this.names = this.#columns.map(({ name }) => name)
    this.#kinds = new RowKinds(names)
  }

  observe(cells: readonly string[]): void {
    const keys: Row = {}
    for (const [index, cell] of cells.entries()) {
      const column = this.#columns[index]
      if (column === undefined || cell === '') continue
      if (knownColumns.has(column.name)) keys[column.name] = cell
      else column.observe(cell)
    }
    this.#kinds.observe(keys)
  }

  kindOf(row: Row): RowKind {
    return this.#kinds.kindOf(row)
  }

  read(cells: readonly string[], record: number): Row {
    return Object.fromEntries(
      this.#columns.flatMap((column, index) =>
        cells[index] ? [[column.name, column.read(cells[index], record)]] : [],
      ),
    )
  }

  notes(): string[] {
    return [...this.#columns.flatMap((column) => column.note() ?? []), ...this.#kinds.notes()]
  }
}

class Column {
  readonly name: string
  /** What the column's values show a point to be. `12.345` alone may be either. */
  #point: 'unknown' | 'decimal' | 'grouping' = 'unknown'
  readonly #declaredType: string | undefined
  readonly #decimals: DecimalSpellings
  #numbers = 0
  #texts = 0
  #firstText: { cell: string; record: number } | undefined
  #lastFormatted: string | undefined
  #lastLong: string | undefined

  constructor(name: string, reading: TableDeclarations) {
    const type = declaredTypeOf(reading, name)
    if (knownColumns.has(name) && (type ?? 'string') !== 'string')
      throw new Error(`the column "${name}" can only be declared as text; rename it`)
    this.#declaredType = knownColumns.has(name) ? undefined : type
    this.name = name
    this.#decimals = new DecimalSpellings(name)
  }

  observe(cell: string): void {
    this.#decimals.observe(cell)
    if (/\d,\d|\.\d{3}\.\d/.test(cell)) this.#point = 'grouping'
    else if (this.#point === 'unknown' && /^-?\d+\.\d+$/.test(cell) && !isAmbiguousNumber(cell))
      this.#point = 'decimal'
  }

  read(cell: string, record: number): unknown {
    if (this.#declaredType !== undefined)
      return declaredValueOf({ name: this.name, type: this.#declaredType }, cell)
    const value = this.#valueOf(cell)
    if (typeof value === 'number') this.#numbers++
    if (typeof value !== 'string' || knownColumns.has(this.name)) return value
    this.#texts++
    this.#firstText ??= { cell, record }
    if (isFormattedNumber(cell)) this.#lastFormatted = cell
    if (/^-?[1-9]\d{15,}$/.test(cell)) this.#lastLong = cell
    return value
  }

  note(): string | undefined {
    if (this.#declaredType !== undefined) return undefined
    if (this.#decimals.version !== undefined) return this.#decimals.note()
    const formatted = this.#lastFormatted
    if (formatted !== undefined)
      return `values such as ${formatted} in the column "${this.name}" stay text, because it ${whyText(formatted)}; to compare them as numbers, save them without separators or units, or declare the column with --columns`
    if (this.#numbers === 0 && this.#lastLong !== undefined)
      return `values such as ${this.#lastLong} in the column "${this.name}" stay text, because more than 15 digits may be a code; to compare them as numbers, use a larger unit, or round them with ${columnsOption(this.name, 'number')}`
    if (this.#numbers === 0 || this.#firstText === undefined) return this.#decimals.note()
    const { cell, record } = this.#firstText
    return `the column "${this.name}" mixes numbers (${this.#numbers}) and text (${this.#texts}): "${cell.slice(0, 40)}" in record ${record} ${whyText(cell)}. A comparison with a number skips the text; to keep all as text, pass ${columnsOption(this.name, 'text')}`
  }

  #valueOf(cell: string): unknown {
    if (cell.startsWith("'") && formula.test(cell)) return cell.slice(1)
    if (/^[[{]/.test(cell) && jsonColumns.some((name) => name === this.name))
      return tryParseJson(cell) ?? cell
    if (this.name === 'tags') return tagsIn(cell)
    if (knownColumns.has(this.name)) return cell
    if (/^(true|false)$/i.test(cell)) return cell.toLowerCase() === 'true'
    if (this.#decimals.version !== undefined) return cell
    if (isAmbiguousNumber(cell) && this.#point !== 'decimal') return cell
    if (cell.length <= 15 && /^-?(0|[1-9]\d*)(\.\d+)?(E[+-]\d\d)?$/.test(cell)) return Number(cell)
    // Without other decimals in its column, 1e5 may be a code. Programs write 1e-05.
    const mayHaveExponent = this.#point === 'decimal' || /\.|e[+-]\d\d/.test(cell)
    return isExactDecimal(cell) || (mayHaveExponent && isExactPower(cell)) ? Number(cell) : cell
  }
}

/** Commas or semicolons separate tags that may have spaces. Otherwise spaces do, and so does a `#` that begins a tag. */
function tagsIn(cell: string): string[] {
  const separator = /[,;]/.test(cell) ? /[,;]|#+(?=[^\s,;#])/ : /\s|#+(?=[^\s#])/
  return cell
    .split(separator)
    .map((tag) => tag.trim())
    .filter((tag) => /[^#]/.test(tag))
}

function whyText(cell: string): string {
  if (/^-?0\d+$/.test(cell)) return 'has a leading zero'
  if (isAmbiguousNumber(cell)) return 'may have a decimal point or a thousands separator'
  if (/^-?[\d.]{15,}$/.test(cell)) return 'has more digits than a number can keep'
  return isFormattedNumber(cell)
    ? 'has a sign, separator or unit whose meaning depends on the locale'
    : 'is not a number'
}

/** A number with separators, a unit or other digits, whose meaning depends on the locale. */
function isFormattedNumber(cell: string): boolean {
  const number = /^[+-]?\p{Sc}?\s?(\d{1,3}([,.'\s]\d{3})+|0|[1-9]\d*)([.,]\d+)?\s?[%\p{Sc}]?$/u
  return cell.length <= 30 && /\D/.test(cell) && number.test(cell.normalize('NFKC'))
}

function isExactPower(cell: string): boolean {
  const [, mantissa, decimals = ''] = /^(-?\d(?:\.(\d{1,40}))?)e[+-]?\d{1,3}$/i.exec(cell) ?? []
  return [decimals.length, undefined].some(
    (digits) => Number(cell).toExponential(digits).split('e')[0] === mantissa,
  )
}
