// Detects the dialect of delimited text and parses it tolerantly.
import { parse } from 'csv-parse/sync'
import { Fault } from 'troupe'
import { hasOnlyFirstCell, isFilled, isNoteRow, isValue, mostCommon } from './layout.ts'
import type { Options } from 'csv-parse'

export interface CsvDialect {
  readonly delimiter: string
  /** Each delimiter is followed by a space. */
  readonly isPadded: boolean
  /** The first rows. */
  readonly sample: string[][]
}

export interface CsvRow {
  /** The row's last line, from 1. */
  readonly line: number
  readonly cells: string[]
  readonly followsBlank: boolean
  /** The file ends in this row, without a line break. */
  isUnterminated?: boolean
}

export function tolerantOptions(delimiter: string): Options {
  return { delimiter, record_delimiter: ['\r\n', '\n', '\r'], relax_column_count: true, relax_quotes: true }
}

/** The rows that have content. Throws a `CsvError`. */
export function parseRows(
  text: string,
  delimiter: string,
  trimming: Pick<Options, 'ltrim' | 'trim'>,
): CsvRow[] {
  const rows: CsvRow[] = []
  let followsBlank = false
  parse(text, {
    ...tolerantOptions(delimiter),
    ...trimming,
    on_record(cells, { lines }) {
      if (cells.some(isFilled)) rows.push({ line: lines, cells, followsBlank })
      followsBlank = !cells.some(isFilled)
      return null
    },
  })
  const last = rows.at(-1)
  if (last !== undefined && !followsBlank)
    last.isUnterminated = !/[\r\n]/.test(text.slice(text.trimEnd().length))
  return rows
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

/** Judges by the start of the text. Throws `file-invalid`. */
export function sniffCsv(
  head: string,
  options: { readonly delimiter?: string; readonly skipRows?: number } = {},
): CsvDialect {
  if (/^\s*<(!doctype|html|table|\?xml)\b/i.test(head)) {
    throw new Fault('file-invalid', 'The file is HTML or XML, not CSV', {
      hint: 'Export it again as CSV or XLSX. A failed download often leaves a web page.',
    })
  }
  const announced = announcedDelimiter(head)
  head = head.slice(announced?.[0].length)
  const sample = (delimiter: string, ltrim = false): string[][] =>
    parse(head, {
      ...tolerantOptions(delimiter),
      ltrim,
      to: 100 + (options.skipRows ?? 0),
      skip_records_with_error: true,
    })

  const ranked = ['\t', ';', ',', '|']
    .map((candidate) => ({ candidate, score: delimiterScore(sample(candidate)) }))
    .filter(({ score }) => score > 0)
    .toSorted((a, b) => b.score - a.score)
  // A file with one column is split by a character that it does not contain.
  const unused = [',', ';', '\t'].find((candidate) => !head.includes(candidate)) ?? '\u001F'
  const delimiter =
    options.delimiter?.replace('\\t', '\t') ?? announced?.[1] ?? ranked[0]?.candidate ?? unused
  const later = sample(delimiter)
    .flatMap((row) => row.slice(1))
    .filter(isFilled)
  const padded = later.filter((cell) => cell.startsWith(' '))
  const isPadded = delimiter !== '\t' && later[0] === padded[0] && padded.length > later.length / 2
  return { delimiter, isPadded, sample: sample(delimiter, isPadded) }
}

/** Prefers the delimiter that gives most rows the same width, starting with a header, and leaves no stray quotes. */
function delimiterScore(sample: readonly string[][]): number {
  const rows = sample.filter((row) => row.some(isFilled))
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
  const stray = regular.filter((row) => row.some((cell) => /^"|"$/.test(cell)))
  return (regular.length - stray.length / 2) / rows.length + Math.min(width, 3) / 1000
}
