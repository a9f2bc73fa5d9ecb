// Reads a time series from CSV, detecting its encoding, separator, header and number and date formats.
import { parse } from 'csv-parse/sync'
import { Fault } from 'troupe'
import { errorText } from '../error-text.ts'
import { fromDayNumbers, parseNumber, parseTime } from './cells.ts'
import type { DateOrder, DecimalMark } from './cells.ts'

export interface SeriesOptions {
  readonly column?: string | undefined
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

interface Row {
  readonly line: number
  readonly cells: readonly string[]
}

const timeHeader = /^(time[ _]?stamp|date[ _]?time|time|date|ts)\b/i
const previewRows = 50

/** @throws {Fault} `series-invalid` */
export function readSeries(bytes: Uint8Array, options: SeriesOptions = {}): Point[] {
  const text = decode(bytes)
  const delimiter = delimiterOf(text)
  const all = rowsOf(text, delimiter)
  const { header, start, timeColumn, valueColumn } = layoutOf(all, options.column)
  const rows = all
    .slice(start)
    .filter(({ cells }) => cells[timeColumn] !== header?.[timeColumn] || cells[timeColumn] === '')
  if (/^(total|sum)\b/i.test(rows.at(-1)?.cells[timeColumn] ?? '')) rows.pop()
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

function decode(bytes: Uint8Array): string {
  const [first, second] = bytes
  if (first === 0xff || second === 0) return new TextDecoder('utf-16le').decode(bytes)
  if (first === 0xfe || first === 0) return new TextDecoder('utf-16be').decode(bytes)
  if (bytes.includes(0)) throw seriesInvalid('it is not a text file', 'Export it as CSV.')
  const text = new TextDecoder().decode(bytes)
  return text.includes('\uFFFD') ? new TextDecoder('windows-1252').decode(bytes) : text
}

/** The separator that most of the first lines have. A comma comes last, because it is also a decimal mark. */
function delimiterOf(text: string): string {
  const lines = text.replaceAll(/"[^"\r\n]*"/g, '').split(/[\r\n]+/, previewRows)
  const count = (delimiter: string): number => lines.filter((line) => line.trim().includes(delimiter)).length
  return ['\t', ';', '|'].find((delimiter) => count(delimiter) > count(',') / 2) ?? ','
}

function rowsOf(text: string, delimiter: string): Row[] {
  const rows: Row[] = []
  try {
    parse(text, {
      delimiter,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      relax_quotes: true,
      ltrim: delimiter !== '\t',
      on_record(record, { lines }) {
        const cells = record.map((cell) =>
          cell
            .normalize('NFKC')
            .trim()
            .replace(/^'|^="(.*)"$/, '$1'),
        )
        if (cells.some(Boolean) && !/^(#|```)/.test(cells[0] ?? '')) rows.push({ line: lines, cells })
        return null
      },
    })
  } catch (error) {
    throw seriesInvalid(errorText(error))
  }
  return rows
}

function layoutOf(
  rows: readonly Row[],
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
