// Reads a CSV file or flat JSON records as one table.
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { escapeText } from '../../../../../runtime/faults/escape.ts'
import { describeThrown } from '../../../../../runtime/faults/thrown.ts'
import { isPlainObject } from '../../../../../runtime/base/predicates.ts'
import { roundingIn } from '../../../../platform/json/exact-numbers.ts'
import { announcedDelimiter, delimiters, parseRows, tableEnd } from '../../../../platform/tables/csv.ts'
import { isFilled, isNoteRow, repeatsHeader, totalLabel } from '../../../../platform/tables/layout.ts'
import type { CsvRow } from '../../../../platform/tables/csv.ts'

/** Title rows may stand above the header. */
const titleLinesMost = 30

export interface FlatTable {
  readonly columns: readonly string[]
  /** A record of a JSON array has its position as its line. A value that it lacks is undefined. */
  readonly rows: readonly { readonly line: number; readonly cells: readonly unknown[] }[]
  /** Undefined for JSON. */
  readonly delimiter: string | undefined
}

export function fileRefused(problem: string, hint: string, line?: number): Fault {
  const place = line === undefined ? 'the file' : `line ${line}`
  return new Fault('import-refused', `Cannot import ${place}: ${escapeText(problem, 400)}`, {
    hint,
    ...(line !== undefined && { details: { line } }),
  })
}

/** `First name` and `first_name` both name the field `firstName`. */
export function looseName(name: string): string {
  return name
    .normalize('NFC')
    .toLowerCase()
    .replaceAll(/[\s_-]/g, '')
}

/** @param key the name of a column, by which the header is found @throws {Fault} `import-refused` */
export function readTable(text: string, key: string): FlatTable {
  return /^\s*(\{\s*"|\[\s*[{\]])/.test(text) ? readJson(text) : readCsv(text, key)
}

function parse(json: string, line?: number): unknown {
  try {
    const value: unknown = JSON.parse(json)
    const rounding = roundingIn(json)
    if (rounding !== undefined) throw new TypeError(rounding)
    return value
  } catch (error) {
    throw fileRefused(
      describeThrown(error).message,
      'Give a JSON array of records, or one record on each line.',
      line,
    )
  }
}

function readJson(text: string): FlatTable {
  const records = text.trimStart().startsWith('[')
    ? (parse(text) as unknown[]).map((record, at) => ({ line: at + 1, record }))
    : text
        .split(/\r\n?|\n/)
        .flatMap((json, at) => (isFilled(json) ? { line: at + 1, record: parse(json, at + 1) } : []))
  const names = new Set<string>()
  for (const { line, record } of records) {
    if (!isPlainObject(record))
      throw fileRefused('it is not an object', 'Write each record as {"id":"…",…}.', line)
    for (const name of Object.keys(record)) names.add(name)
  }
  const columns = [...names]
  const rows = records.map(({ line, record }) => {
    const values = new Map(Object.entries(record as object))
    return { line, cells: columns.map((name): unknown => values.get(name)) }
  })
  return { columns, rows, delimiter: undefined }
}

function readCsv(text: string, key: string): FlatTable {
  const { delimiter, header, skipped } = findHeader(text, key)
  // A file that pads its names pads its values too.
  const isPadded = header.some((name) => isFilled(name) && name !== name.trim())
  const [, ...all] = rowsOf(text, { delimiter, skipped, isPadded }).filter(
    ({ cells }, at) => at === 0 || !repeatsHeader(cells, header),
  )
  const { footerStart, problems } = tableEnd(all, header)
  const rows = all.slice(0, footerStart)
  const width = header.findLastIndex(isFilled) + 1
  const problemOf = (row: CsvRow): string | undefined => {
    if (row.cells.some((cell, at) => isFilled(cell) && !isFilled(header[at])))
      return `has a value without a column; quote a value that contains "${delimiter}"`
    if (isNoteRow(row.cells, width) || (width > 1 && row.cells.length === 1))
      return 'seems to be a note, and no record'
    const label = totalLabel(row.cells)
    // Above the last row, a name such as "Total Energies" is more likely than a sum.
    const isBare = /^(grand )?\S+$/i.test(label ?? '') && row.cells.filter(isFilled).length < width
    return label !== undefined && (isBare || row === rows.at(-1))
      ? `seems to be a total ("${label}"); delete it, or import it as JSON if it is a record`
      : problems.get(row)
  }
  for (const row of rows) {
    const problem = problemOf(row)
    if (problem !== undefined)
      throw fileRefused(`it ${problem}`, 'Correct the file, and run the command again.', row.line)
  }
  const named = [...header.keys()].filter((at) => isFilled(header[at]))
  return {
    columns: named.map((at) => header[at]?.trim() ?? ''),
    rows: rows.map(({ line, cells }) => ({ line, cells: named.map((at) => cells[at]) })),
    delimiter,
  }
}

/** The header is the widest row that names the key, and its delimiter is the file's. */
function findHeader(text: string, key: string): { delimiter: string; header: string[]; skipped: number } {
  const announced = announcedDelimiter(text)?.[1]
  const found = text.split(/\r\n?|\n/, titleLinesMost).flatMap((line, skipped) =>
    (announced === undefined ? delimiters : [announced]).flatMap((delimiter) => {
      try {
        const header = parseRows(line, delimiter, {})[0]?.cells ?? []
        const hasKey = header.some(
          (name) => looseName(name.replace(/^\s*"(.*)"\s*$/, '$1')) === looseName(key),
        )
        return hasKey ? { delimiter, header, skipped } : []
      } catch {
        // A title may have a stray quote.
        return []
      }
    }),
  )
  const [widest] = found.toSorted(
    (a, b) => b.header.filter(isFilled).length - a.header.filter(isFilled).length,
  )
  if (widest !== undefined) return widest
  throw fileRefused(
    `it has no header with the column "${key}"`,
    'Name the column of the keys with --key. Separate the columns by commas, semicolons, tabs or bars. JSON must begin on the first line.',
  )
}

/** From the header on. */
function rowsOf(
  text: string,
  { delimiter, skipped, isPadded }: { delimiter: string; skipped: number; isPadded: boolean },
): CsvRow[] {
  const body = text.replace(new RegExp(`^(?:[^\\r\\n]*(?:\\r\\n?|\\n)){${skipped}}`), '\n'.repeat(skipped))
  try {
    return parseRows(body, delimiter, { trim: isPadded, relax_quotes: false })
  } catch {
    return rowsWithStrayQuotes(body, delimiter, isPadded)
  }
}

/** A quote inside a value, as in `5" pipe`, is text. One that is not closed on its line would swallow records. */
function rowsWithStrayQuotes(body: string, delimiter: string, trim: boolean): CsvRow[] {
  const hint = 'Close each quoted value, and double the quotes inside it.'
  let rows: CsvRow[]
  try {
    rows = parseRows(body, delimiter, { trim })
  } catch (error) {
    throw fileRefused(describeThrown(error).message, hint)
  }
  const open = rows.find(({ cells }) => cells.some((cell) => /^".*[\r\n]/.test(cell)))
  if (open === undefined) return rows
  const breaks = open.cells.join('').match(/\r\n?|\n/g)?.length ?? 0
  throw fileRefused('it has a quote that is not closed', hint, open.line - breaks)
}
