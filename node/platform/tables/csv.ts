// Parses delimited text tolerantly.
import { parse } from 'csv-parse/sync'
import { hasOnlyFirstCell, isFilled, isNoteRow, isValue, mostCommon } from './layout.ts'
import type { Options } from 'csv-parse'

export interface CsvRow {
  /** The row's last line, from 1. */
  readonly line: number
  readonly cells: string[]
  readonly followsBlank: boolean
  /** The file ends in this row, without a line break. */
  isUnterminated?: boolean
}

type Reading = Pick<Options, 'ltrim' | 'trim' | 'relax_quotes'>

/** In order of preference. A comma comes late, because it is also a decimal mark. */
export const delimiters: readonly string[] = ['\t', ';', ',', '|']

export function tolerantOptions(delimiter: string): Options {
  return { delimiter, record_delimiter: ['\r\n', '\n', '\r'], relax_column_count: true, relax_quotes: true }
}

/** The rows that have content. Throws a `CsvError`. */
export function parseRows(text: string, delimiter: string, options: Reading): CsvRow[] {
  const rows: CsvRow[] = []
  forEachRow(text, delimiter, options, (row) => rows.push(row))
  return rows
}

/** Like `parseRows`, but keeps no rows. The last row gets `isUnterminated` after it has been visited. */
export function forEachRow(
  text: string,
  delimiter: string,
  options: Reading,
  visit: (row: CsvRow) => void,
): void {
  let last: CsvRow | undefined
  let followsBlank = false
  parse(text, {
    ...tolerantOptions(delimiter),
    ...options,
    on_record(cells, { lines }) {
      if (cells.some(isFilled)) visit((last = { line: lines, cells, followsBlank }))
      followsBlank = !cells.some(isFilled)
      return null
    },
  })
  if (last !== undefined && !followsBlank)
    last.isUnterminated = !/[\r\n]/.test(text.slice(text.trimEnd().length))
}

/**
 * Examines the last rows of a table. Notes below a blank row are its footer. A row that may or may not be a whole
 * record gets a problem, unless earlier rows have the same shape.
 */
export function tableEnd(
  rows: readonly CsvRow[],
  header: readonly string[],
): { footerStart: number; problems: Map<CsvRow, string> } {
  const width = header.findLastIndex(isFilled) + 1
  const notesStart = rows.findLastIndex(({ cells }) => !isNoteRow(cells, width)) + 1
  const footerStart = rows[notesStart]?.followsBlank === true ? notesStart : rows.length
  const body = rows.slice(
    0,
    rows.findLastIndex(({ cells }) => !hasOnlyFirstCell(cells) && !isNoteRow(cells, width)) + 1,
  )
  const problems = new Map<CsvRow, string>()
  if (body.length > 0 && !body.some(({ cells }) => hasOnlyFirstCell(cells))) {
    let isApart = false
    const isSpaced = body.slice(1).some((row) => row.followsBlank)
    for (const row of rows.slice(body.length, footerStart)) {
      isApart ||= row.followsBlank && !isSpaced
      const [first = ''] = row.cells
      if (isNoteRow(row.cells, width) || (isApart && !isValue(first)))
        problems.set(
          row,
          `may be a footer ("${first.slice(0, 60)}"); delete it, or move it up if it is a record`,
        )
    }
  }
  const last = rows[footerStart - 1]
  if (last?.isUnterminated === true && last.cells.length < width && !problems.has(last)) {
    const count = last.cells.length
    if (rows.filter(({ cells }) => cells.length <= count).length < Math.max(2, rows.length / 2))
      problems.set(
        last,
        `has ${count} of ${width} cells, so the file seems cut off; end the row with a line break if it is whole`,
      )
  }
  return { footerStart, problems }
}

/** Matches the line `sep=;` with which Excel starts a file. */
export function announcedDelimiter(text: string): RegExpExecArray | null {
  return /^"?sep=(.)"?(?=[\r\n])/i.exec(text)
}

/** The share of rows that have the usual width, if they can be a table. Two columns count a little less than more. */
export function regularity(sample: readonly string[][]): number {
  const rows = sample.filter((row) => row.some(isFilled) && !(row.length === 1 && row[0]?.startsWith('#')))
  const width = mostCommon(rows.map((row) => row.length).filter((length) => length > 1))
  const start = rows.findIndex((row) => row.length > 1)
  const regular = rows.filter((row) => row.length === width)
  if (start < 0) return 0
  if (start > 0) {
    // Either titles precede the table, or this is one column of decimal commas or sentences.
    const isText =
      (rows[start] ?? []).slice(1).every((cell) => cell.startsWith(' ')) && rows[start]?.length === width
    const isSparse = regular.length < Math.max(2, (rows.length - start) * 0.6)
    if (isText || isSparse || regular[0]?.every((cell) => isValue(cell) || /^\d+$/.test(cell)) === true)
      return 0
  }
  // A delimiter that ends every row separates nothing.
  const filled = Math.max(...regular.map((row) => row.findLastIndex(isFilled) + 1))
  return regular.length / rows.length + Math.min(filled, 3) / 1000
}
