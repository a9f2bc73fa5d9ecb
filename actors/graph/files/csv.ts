// Reads tables of nodes or edges, and writes nodes so that a spreadsheet does not run them as formulas.
import { parse } from 'csv-parse/sync'
import type { ExportedNode, Row } from './record.ts'

const jsonColumns = ['tags', 'properties', 'attachments', 'edges'] as const
const exportColumns = ['id', 'type', 'title', 'text', ...jsonColumns] as const
const keyColumns = new Set(['id', 'title', 'name', 'label', 'from', 'to', 'source', 'target'])
const knownColumns = new Set([...keyColumns, ...exportColumns])
const formula = /^'*[=+\-@\t\r]/

export const csvHeader: string = `\ufeff${exportColumns.join()}\r\n`

export function writeCsvRow(node: ExportedNode): string {
  const cells = exportColumns.map((column) => {
    const value = node[column]
    const text = typeof value === 'string' ? value : JSON.stringify(value)
    return `"${formula.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`
  })
  return `${cells.join()}\r\n`
}

/** A row that cannot be read is returned as an error. */
export function readCsv(text: string): (Row | Error)[] {
  const { start, delimiter } = findHeader(text)
  const [header = [], ...rows] = parse(text.slice(start), {
    delimiter,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    relax_quotes: true,
    trim: true,
    skip_records_with_empty_values: true,
  })
  const names = header.map((name) => (knownColumns.has(columnName(name)) ? columnName(name) : name))
  const repeated = names.find((name, index) => name !== '' && names.indexOf(name) < index)
  if (repeated !== undefined) throw new Error(`the column "${repeated}" appears twice`)
  return rows.map((cells) => {
    if (cells.slice(names.length).some(Boolean))
      return new Error(`it has ${cells.length} cells and the header has ${names.length}`)
    return Object.fromEntries(
      names.flatMap((name, index) =>
        cells[index] ? [[name || `column ${index + 1}`, cellValue(name, cells[index])]] : [],
      ),
    )
  })
}

function columnName(cell: string): string {
  return cell.replaceAll('"', '').trim().toLowerCase()
}

/** Skips title rows: the header is the first line that names a key column. */
function findHeader(text: string): { start: number; delimiter: string } {
  for (const { 0: line, index: start } of text.matchAll(/[^\r\n]+/g).take(20)) {
    const delimiter = [',', ';', '\t', '|'].find((candidate) =>
      line.split(candidate).some((cell) => keyColumns.has(columnName(cell))),
    )
    if (delimiter !== undefined) return { start, delimiter }
  }
  throw new Error('it has no header with a column id, title or name, or from and to')
}

function cellValue(column: string, cell: string): unknown {
  if (cell.startsWith("'") && formula.test(cell)) return cell.slice(1)
  if (jsonColumns.some((name) => name === column) && /^[[{]/.test(cell)) {
    try {
      return JSON.parse(cell)
    } catch {
      return cell
    }
  }
  if (knownColumns.has(column)) return cell
  if (/^(true|false)$/i.test(cell)) return cell.toLowerCase() === 'true'
  return cell.length <= 15 && /^-?(0|[1-9]\d*)(\.\d+)?$/.test(cell) ? Number(cell) : cell
}
