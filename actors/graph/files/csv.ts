// Reads tables of nodes or edges, and writes nodes so that a spreadsheet does not run them as formulas.
import { isAmbiguousNumber } from './record.ts'
import { parseRows, tableEnd } from '../../shared/text/csv.ts'
import { isUnitsRow, repeatsHeader, totalLabel } from '../../shared/text/layout.ts'
import type { ExportedNode, Row } from './record.ts'

const jsonColumns = ['tags', 'properties', 'attachments', 'edges'] as const
const exportColumns = ['id', 'type', 'title', 'text', ...jsonColumns] as const
const keyColumns = new Set(['id', 'title', 'name', 'label', 'from', 'to', 'source', 'target'])
const knownColumns = new Set([...keyColumns, ...exportColumns])
const formula = /^'*[=+\-@\t\r]/
const isDecimal = (cell: string): boolean => /^-?\d+\.\d+$/.test(cell) && !isAmbiguousNumber(cell)
const isSubtotal = (cell: string): boolean =>
  /^(sub-?\s?totals?|grand\s+total|zwischensumme|sous-total)\b/i.test(cell)
/** A longer label, such as "Total Recall", may be a node's name. */
const isTotalWord = (cell: string): boolean =>
  /^\S+?\s*(:|\(.*\))?$/.test(cell) && totalLabel([cell]) !== undefined
/** An amount in any locale, or the formula that computes it. */
const amount = /^(=.*|[^\p{L}]*(\p{Lu}{3})?[^\p{L}]*)$/u

export const csvHeader: string = `\ufeff${exportColumns.join()}\r\n`

export function writeCsvRow(node: ExportedNode): string {
  const cells = exportColumns.map((column) => {
    const value = node[column]
    const text = typeof value === 'string' ? value : JSON.stringify(value)
    return `"${formula.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`
  })
  return `${cells.join()}\r\n`
}

/** A row that cannot be read is returned as an error, and a total or footer as undefined. `note` receives decisions that the user should check. */
export function readCsv(text: string, note: (message: string) => void): (Row | Error | undefined)[] {
  const { start, delimiter } = findHeader(text)
  const [first, ...rows] = parseRows(text.slice(start), delimiter, { trim: true })
  const header = first?.cells ?? []
  const { footerStart, problems } = tableEnd(rows, header)
  const names = header.map((name) => (knownColumns.has(columnName(name)) ? columnName(name) : name))
  const repeated = names.find((name, index) => name !== '' && names.indexOf(name) < index)
  if (repeated !== undefined) throw new Error(`the column "${repeated}" appears twice`)
  const isExport = names.join() === exportColumns.join()
  const lastDataRow = rows.findLastIndex(
    (each, row) =>
      row < footerStart &&
      !problems.has(each) &&
      !isSummary(each.cells, isTotalWord) &&
      !isSummary(each.cells, isSubtotal),
  )
  const hasDecimalPoint = names.map((_, index) =>
    showsDecimalPoint(rows.map(({ cells }) => cells[index] ?? '')),
  )
  const valueAt = (index: number, cell: string): unknown =>
    cellValue(names[index] ?? '', cell, hasDecimalPoint[index])
  const formatted = new Map<string, string>()
  const records = rows.map((each, row) => {
    const { cells } = each
    if (row >= footerStart) {
      note(`record ${row + 1} ("${cells[0]}") is a footer and was left out`)
      return undefined
    }
    if (problems.has(each) && !isSummary(cells, isTotalWord)) return new Error(`it ${problems.get(each)}`)
    if (
      !isExport &&
      (repeatsHeader(cells, header) || (row === 0 && isUnitsRow(cells, rows[1]?.cells ?? [])))
    ) {
      note(`record ${row + 1} repeats the header or has the units of the columns, and was left out`)
      return undefined
    }
    if (!isExport && (row > lastDataRow || isSummary(cells, isSubtotal))) {
      note(
        `record ${row + 1} ("${cells.find(Boolean)}") is a total and was left out; give it a type to import it`,
      )
      return undefined
    }
    for (const [index, name] of names.entries())
      if (
        !knownColumns.has(name) &&
        isFormattedNumber(cells[index] ?? '') &&
        typeof valueAt(index, cells[index] ?? '') === 'string'
      )
        formatted.set(name, cells[index] ?? '')
    if (cells.slice(names.length).some(Boolean))
      return new Error(`it has ${cells.length} cells and the header has ${names.length}`)
    return Object.fromEntries(
      names.flatMap((name, index) =>
        cells[index] ? [[name || `column ${index + 1}`, valueAt(index, cells[index])]] : [],
      ),
    )
  })
  for (const [name, cell] of formatted)
    note(
      `values such as ${cell} in the column "${name}" stay text; to compare them as numbers, save them without separators or units`,
    )
  return records
}

/** Whether a row has the label in its first filled cell, and nothing but amounts after it. */
function isSummary(cells: readonly string[], isLabel: (cell: string) => boolean): boolean {
  const [first = '', ...rest] = cells.filter(Boolean)
  return isLabel(first) && rest.every((cell) => amount.test(cell))
}

/** A number with separators, a unit or other digits, whose meaning depends on the locale. */
function isFormattedNumber(cell: string): boolean {
  const number = /^[+-]?\p{Sc}?\s?(\d{1,3}([,.'\s]\d{3})+|0|[1-9]\d*)([.,]\d+)?\s?[%\p{Sc}]?$/u
  return cell.length <= 30 && /\D/.test(cell) && number.test(cell.normalize('NFKC'))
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

/** Whether a column's other values show that 12.345 is a decimal, and not twelve thousand. */
function showsDecimalPoint(cells: readonly string[]): boolean {
  return cells.some(isDecimal) && !cells.some((cell) => /\d,\d|\.\d{3}\.\d/.test(cell))
}

/** Whether it is a decimal as programs print them, all of whose digits a number keeps. */
function isExactDecimal(cell: string): boolean {
  const decimals = /^-?(?:0|[1-9]\d*)\.(\d{1,40})$/.exec(cell)?.[1]
  return (
    decimals !== undefined && [String(Number(cell)), Number(cell).toFixed(decimals.length)].includes(cell)
  )
}

function cellValue(column: string, cell: string, hasDecimalPoint = false): unknown {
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
  if (isAmbiguousNumber(cell) && !hasDecimalPoint) return cell
  if (isExactDecimal(cell)) return Number(cell)
  return cell.length <= 15 && /^-?(0|[1-9]\d*)(\.\d+)?(E[+-]\d\d)?$/.test(cell) ? Number(cell) : cell
}
