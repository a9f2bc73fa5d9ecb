// Reads a table of nodes or edges. A first pass examines its columns and its end, and a second pass gives its rows.
import { DeclaredColumns, isDeclaredKey } from './declared-columns.ts'
import { findHeader } from './header.ts'
import { InferredColumns } from './inferred-columns.ts'
import { ColumnSums, isSubtotal, mayBeTotal } from './totals.ts'
import { forEachRow, isUnitsRow, repeatsHeader, tableEnd } from 'troupe/tables'
import type { TableDeclarations } from './declarations.ts'
import type { Row, RowKind } from '../files/record.ts'
import type { Columns } from './columns.ts'
import type { CsvRow } from 'troupe/tables'

/** This many rows at each end of a long table decide where its records end. */
const sampleRows = 5_000

export interface CsvHeader {
  readonly names: readonly string[]
}

interface Table {
  readonly header: readonly string[]
  readonly columns: Columns
  readonly sample: CsvRow[]
}

/** `add` receives an error for a row that cannot be read. `note` receives decisions that the user should check. */
export function readCsv(
  text: string,
  add: (row: Row | Error, record: number, kind?: RowKind) => void,
  note: (message: string) => void,
  reading: TableDeclarations,
): CsvHeader {
  if (!/\S/.test(text)) throw new Error('it is empty')
  const { start, delimiter } = findHeader(text, note, reading)
  const scan = (visit: (row: CsvRow) => void): void =>
    forEachRow(text.slice(start), delimiter, { trim: true }, visit)
  const { header, columns, sample } = examine(scan, reading)
  const { footerStart, problems } = tableEnd(sample, header)
  const problemAt = new Map([...problems].map(([{ line }, problem]) => [line, problem]))
  const footer = sample[footerStart]
  const lastData = sample
    .slice(0, footerStart)
    .findLast((row) => !problems.has(row) && !mayBeTotal(row.cells))
  const sums = new ColumnSums()
  const guessesTotals = !columns.isExact && reading.totals === undefined
  // A row of totals with few cells may have been taken for the start of the footer.
  const lastRow =
    footer !== undefined && mayBeTotal(footer.cells)
      ? footer
      : sample.slice(0, footerStart).findLast((row) => !problems.has(row) || mayBeTotal(row.cells))
  let record = -1
  scan(({ cells, line }) => {
    if (++record === 0) return
    const isLastLabel = guessesTotals && line > (lastData?.line ?? 0)
    if (reading.totals === 'last' && line === lastRow?.line)
      note(`record ${record} ("${cells.find(Boolean)}") was left out as the row of totals`)
    else if (footer !== undefined && line >= footer.line)
      note(`record ${record} ("${cells[0]}") is a footer and was left out`)
    else if (problemAt.has(line) && !mayBeTotal(cells)) add(new Error(`it ${problemAt.get(line)}`), record)
    else if (
      !columns.isExact &&
      (repeatsHeader(cells, header) || (record === 1 && isUnitsRow(cells, sample[1]?.cells ?? [])))
    )
      note(`record ${record} repeats the header or has the units of the columns, and was left out`)
    else if ((guessesTotals && isSubtotal(cells)) || (isLastLabel && sums.confirmTotal(cells)))
      note(
        `record ${record} ("${cells.find(Boolean)}") is a total and was left out; give it a type to import it, or pass --totals none`,
      )
    else if (cells.slice(header.length).some(Boolean))
      add(new Error(`it has ${cells.length} cells and the header has ${header.length}`), record)
    else {
      if (isLastLabel)
        note(
          `record ${record} ("${cells.find(Boolean)}") was imported, because it has no sum of a column; if it is a total, delete it and pass --totals last`,
        )
      sums.add(cells)
      const [row, kind] = readRow(columns, cells, record)
      add(row, record, kind)
    }
  })
  for (const message of columns.notes?.() ?? []) note(message)
  return { names: columns.names }
}

function examine(scan: (visit: (row: CsvRow) => void) => void, reading: TableDeclarations): Table {
  let table: Table | undefined
  scan((row) => {
    const { cells } = row
    if (table === undefined) {
      const columns = cells.some(isDeclaredKey)
        ? new DeclaredColumns(cells, reading)
        : new InferredColumns(cells, reading)
      table = { header: cells, columns, sample: [] }
      return
    }
    if (!repeatsHeader(cells, table.header)) table.columns.observe?.(cells)
    if (table.sample.push(row) > 3 * sampleRows) table.sample.splice(sampleRows, sampleRows)
  })
  if (table === undefined) throw new Error('it is empty')
  return table
}

function readRow(columns: Columns, cells: readonly string[], record: number): [Row | Error, RowKind?] {
  try {
    const row = columns.read(cells, record)
    return [row, columns.kindOf(row)]
  } catch (error) {
    return [error as Error]
  }
}
