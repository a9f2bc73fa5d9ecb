// Tells from which file, and from which of its lines, a row of the combined files has come.
import assert from 'node:assert/strict'
import { quoteName, scan } from '../../data/columns.ts'
import { has } from './file-columns.ts'
import type { Column, Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { FileTable, LocalFile } from '../combine-files.ts'
import type { FindLine } from './odd-values.ts'

/** The rows of one file in the combined table. */
export interface Span {
  readonly file: LocalFile
  readonly columns: readonly Column[]
  /** Counts from 0. */
  readonly firstRow: number
  readonly rows: number
}

/** Files that were read as one must have their numbers of rows. */
export function spansOf(parts: readonly FileTable[]): Span[] {
  const spans: Span[] = []
  let firstRow = 0
  for (const { files, table } of parts) {
    const end = firstRow + table.rows
    for (const file of files) {
      // A preview has only the first rows of joined files.
      const rows = Math.min(end - firstRow, file.rows ?? table.rows)
      spans.push({ file, columns: table.columns, firstRow, rows })
      firstRow += rows
    }
  }
  return spans
}

/** SQL for the index of a row in a scan of the table. */
export const rowIndexOf = ({ columns }: Table): string =>
  has(columns, { name: 'file_row_number' }) ? 'row_number() OVER () - 1' : 'file_row_number'

/** SQL for a value of the span that has the row. It is a binary search, which unlike a join keeps the order of the rows. */
export function valueAt(row: string, spans: readonly Span[], sqlOf: (span: Span) => string): string {
  const middle = Math.floor(spans.length / 2)
  const span = spans[middle]
  if (span === undefined) return 'NULL'
  if (spans.length === 1) return sqlOf(span)
  const [before, after] = [spans.slice(0, middle), spans.slice(middle)]
  return `CASE WHEN ${row} < ${span.firstRow} THEN ${valueAt(row, before, sqlOf)} ELSE ${valueAt(row, after, sqlOf)} END`
}

export interface CombinedFiles {
  /** Has the rows of `spans` in their order. */
  readonly all: Table
  readonly spans: readonly Span[]
  readonly findLine: FindLine
}

/** SQL for the rows, with their index as `$row`. */
export const numbered = (all: Table): string => `(SELECT *, ${rowIndexOf(all)} AS "$row" FROM ${scan(all)})`

/** The file and the line of the row with this index, or its number in a format without lines. */
export async function placeOfRow(
  workspace: Workspace,
  { all, spans, findLine }: CombinedFiles,
  row: number,
): Promise<string> {
  const span = spans.findLast(({ firstRow }) => firstRow <= row)
  assert(span !== undefined, 'every row belongs to a file')
  // Only text is spelt as in the file, and several rows may have the same.
  const texts = all.columns.filter((column) => column.type === 'VARCHAR' && has(span.columns, column))
  const list = ['0', ...texts.map(({ name }) => `coalesce(${quoteName(name)}, '')`)].join(', ')
  const [[, ...values] = []] = await workspace.query(
    `SELECT ${list} FROM ${numbered(all)} WHERE "$row" = ${row}`,
  )
  const skipped = await workspace.value(
    `SELECT count(*) FROM ${numbered(all)} WHERE "$row" >= ${span.firstRow} AND "$row" < ${row}
     AND hash(${list}) = (SELECT hash(${list}) FROM ${numbered(all)} WHERE "$row" = ${row})`,
  )
  const cells = Object.fromEntries(texts.map(({ name }, index) => [name, values[index]]))
  const line = await findLine(span.file, cells, Number(skipped))
  return `${span.file.name}, ${line === undefined ? `record ${row - span.firstRow + 1}` : `line ${line}`}`
}
