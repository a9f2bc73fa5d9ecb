// Reads a time series from CSV, detecting its separator, header and number and date formats.
import { Fault } from 'troupe'
import { errorText } from '../../shared/values.ts'
import {
  announcedDelimiter,
  delimiters,
  fromDayNumbers,
  isUnitsRow,
  parseNumber,
  parseRows,
  parseTime,
  regularity,
  tableEnd,
  totalLabel,
} from 'troupe/tables'
import { decodeText } from '../../shared/text/encoding.ts'
import type { CsvRow, DateOrder, DecimalMark } from 'troupe/tables'

export interface SeriesOptions {
  readonly column?: string | undefined
  readonly encoding?: string | undefined
  readonly dates?: DateOrder | undefined
  readonly decimal?: DecimalMark | undefined
}

export interface Point {
  readonly line: number
  readonly timestamp: string
  /** NaN if the cell is empty. */
  readonly atMs: number
  /** NaN if the cell is not a number. */
  readonly value: number
}

const timeHeader = /^(time[ _]?stamp|date[ _]?time|time|date|ts)\b/i
const previewRows = 50

/** `note` is told of the rows that are left out. Throws `series-invalid` or `file-invalid`. */
export function readSeries(
  bytes: Uint8Array,
  options: SeriesOptions = {},
  note?: (message: string) => void,
): Point[] {
  const { rows: all, delimiter } = rowsOf(decodeText(bytes, options.encoding))
  const { header, start, timeColumn, valueColumn } = layoutOf(all, options.column)
  const below = all.slice(start)
  const { footerStart, problems } = tableEnd(below, header ?? below[0]?.cells ?? [])
  function otherKind({ cells }: CsvRow, index: number): string | undefined {
    const stamp = cells[timeColumn] ?? ''
    if (index >= footerStart) return 'a footer'
    if (index === 0 && isUnitsRow(cells, below[1]?.cells ?? [])) return 'a row of units'
    if (stamp !== '' && stamp === header?.[timeColumn]) return 'a repeated header'
    return (totalLabel(cells) ?? totalLabel([stamp])) !== undefined && !isTime(stamp) ? 'a total' : undefined
  }
  const rows = below.filter((row, index) => {
    const kind = otherKind(row, index)
    if (kind !== undefined)
      note?.(
        `Line ${row.line} (${JSON.stringify(row.cells.find(Boolean)?.slice(0, 60))}) is ${kind} and was left out`,
      )
    else if (problems.has(row))
      throw seriesInvalid(
        `line ${row.line} ${problems.get(row)}`,
        'Correct the line, or export the file again.',
      )
    return kind === undefined
  })
  const wide = rows.find(({ cells }) => cells.findLastIndex(Boolean) >= (header?.length ?? Infinity))
  if (wide !== undefined)
    throw seriesInvalid(
      `line ${wide.line} has more cells than the header`,
      'Quote numbers that contain the separator.',
    )
  const stamps = rows.map(({ cells }) => cells[timeColumn] ?? '')
  const times = timesOf(stamps, options.dates)
  const values = valuesOf(
    rows.map(({ cells }) => cells[valueColumn] ?? ''),
    delimiter,
    options.decimal,
  )
  return rows.map(({ line }, index) => {
    const [timestamp = '', atMs = Number.NaN, value = Number.NaN] = [
      stamps[index],
      times[index],
      values[index],
    ]
    if (timestamp !== '' && !Number.isFinite(atMs))
      throw seriesInvalid(
        `"${timestamp.slice(0, 60)}" in line ${line} is not a timestamp`,
        'Use ISO 8601 or Unix time.',
      )
    return { line, timestamp, atMs, value }
  })
}

/** Pipelines rank the delimiters by the same measure. */
function delimiterOf(text: string): string {
  const lines = text.replaceAll(/"[^"\r\n]*"/g, '_').split(/[\r\n]+/, previewRows)
  const ranked = delimiters
    .filter((delimiter) => lines.some((line) => line.includes(delimiter)))
    .map((delimiter) => ({ delimiter, score: regularity(lines.map((line) => line.split(delimiter))) }))
    .toSorted((a, b) => b.score - a.score)
  return announcedDelimiter(text)?.[1] ?? ranked[0]?.delimiter ?? ','
}

function rowsOf(text: string): { rows: CsvRow[]; delimiter: string } {
  try {
    const delimiter = delimiterOf(text)
    const rows = parseRows(text, delimiter, { ltrim: delimiter !== '\t' })
      .map((row) => Object.assign(row, { cells: row.cells.map(plainCell) }))
      .filter(({ cells }) => cells.some(Boolean) && !/^(#|```)/.test(cells[0] ?? ''))
    return { rows, delimiter }
  } catch (error) {
    throw seriesInvalid(errorText(error))
  }
}

/** Removes the marks with which a spreadsheet keeps a cell as text. */
function plainCell(cell: string): string {
  return cell
    .normalize('NFKC')
    .trim()
    .replace(/^'|^="(.*)"$/, '$1')
}

function layoutOf(
  rows: readonly CsvRow[],
  column: string | undefined,
): { header: readonly string[] | undefined; start: number; timeColumn: number; valueColumn: number } {
  const preview = rows.slice(0, previewRows).map(({ cells }) => cells)
  const named = preview.findIndex(
    (cells) =>
      cells.filter(Boolean).length > 1 && cells.some((cell) => timeHeader.test(cell)) && !cells.some(isTime),
  )
  const start =
    named === -1
      ? preview.findIndex((cells) => cells.length > 1 && isTime(cells.find(Boolean) ?? ''))
      : named + 1
  if (start === -1)
    throw seriesInvalid(rows.length === 0 ? 'it is empty' : 'it has no timestamp and value columns')
  const header = (preview[start - 1]?.length ?? 0) > 1 ? preview[start - 1] : undefined
  const names = (header ?? preview[start] ?? []).map((name) => name.toLowerCase())
  const timeColumn =
    named === -1
      ? (preview[start] ?? []).findIndex(Boolean)
      : names.findIndex((name) => timeHeader.test(name))
  const others = [...names.keys()].filter((index) => index !== timeColumn && names[index] !== '')
  const only = column === undefined && others.length === 1 ? others[0] : undefined
  const valueColumn = only ?? names.indexOf(column?.toLowerCase() ?? 'value')
  if (valueColumn === -1)
    throw seriesInvalid(
      `it has no column "${column ?? 'value'}"`,
      `Name one with --column: ${names.join(', ').slice(0, 200)}.`,
    )
  return { header, start, timeColumn, valueColumn }
}

function isTime(cell: string): boolean {
  return Number.isFinite(parseTime(cell, 'dmy')) || Number.isFinite(parseTime(cell, 'mdy'))
}

function timesOf(cells: readonly string[], order: DateOrder | undefined): readonly number[] {
  const { values, ambiguous } = bestReading(cells, order === undefined ? ['dmy', 'mdy'] : [order], parseTime)
  if (ambiguous === undefined) return fromDayNumbers(values)
  throw seriesInvalid(
    `"${ambiguous}" may start with the day or the month`,
    'Pass --dates dmy or --dates mdy.',
  )
}

function valuesOf(cells: readonly string[], delimiter: string, mark: DecimalMark | undefined): number[] {
  if (delimiter !== ';' && !cells.some((cell) => cell.includes(','))) mark ??= 'point'
  const { values, ambiguous } = bestReading(
    cells,
    mark === undefined ? ['point', 'comma'] : [mark],
    parseNumber,
  )
  if (ambiguous !== undefined)
    throw seriesInvalid(
      `"${ambiguous}" may have a decimal mark or a thousands separator`,
      'Pass --decimal point or --decimal comma.',
    )
  if (cells.length > 0 && !values.some(Number.isFinite))
    throw seriesInvalid('the value column contains no numbers')
  return values
}

/** Uses the format that reads the most cells. If two read as many but disagree, it names a cell. */
function bestReading<F>(
  cells: readonly string[],
  formats: readonly NoInfer<F>[],
  read: (cell: string, format: F) => number,
): { values: number[]; ambiguous: string | undefined } {
  const readings = formats.map((format) =>
    cells.map((cell) => (cell.length > 100 ? Number.NaN : read(cell, format))),
  )
  const [values = [], other = values] = readings.toSorted((a, b) => countFinite(b) - countFinite(a))
  const isTie = countFinite(values) === countFinite(other)
  return {
    values,
    ambiguous: isTie ? cells.find((_, index) => !Object.is(values[index], other[index])) : undefined,
  }
}

function countFinite(values: readonly number[]): number {
  return values.filter(Number.isFinite).length
}

export function seriesInvalid(
  problem: string,
  hint: string = 'Pass a CSV file with the columns timestamp and value.',
): Fault {
  return new Fault('series-invalid', `Cannot read the series: ${problem}`, { hint })
}
