// Notices by arithmetic that the last row of a table may be its total, whatever its label.
import { Fault } from 'troupe'
import { familyOf, quoteName, scan, toText } from '../data/columns.ts'
import { footerAnswers } from '../data/question.ts'
import { isFilled } from 'troupe/tables'
import { amountOf, isSameAmount } from './series-footer.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { FormatOptions } from './format.ts'

/** Fewer records add up to the next one too often by chance. */
const recordsMin = 3

/**
 * Reads a table, and throws `value-ambiguous` if each number of its last row is the sum of its column. That row needs
 * a label. In a series, an empty first cell counts too.
 */
export async function withoutTotal(
  workspace: Workspace,
  options: FormatOptions,
  read: (options: FormatOptions) => Promise<Table>,
): Promise<Table> {
  let notes = 0
  const table = await read({ ...options, onNotes: (count) => void (notes = count) })
  const { columns, rows } = table
  if (options.footerRows !== undefined || rows < recordsMin || rows >= (options.limit ?? Infinity))
    return table
  const [last = []] = await workspace.query(
    `SELECT ${columns.map(toText).join(', ')} FROM ${scan(table)} WHERE file_row_number = ${rows - 1}`,
  )
  const label = last.find((cell, index) => columns[index]?.type === 'VARCHAR' && /\p{L}/u.test(cell ?? ''))
  if (!(label !== undefined && rows > recordsMin) && !(options.series === true && !isFilled(last[0])))
    return table
  const numbers = columns.flatMap((column, index) => {
    const cell = last[index] ?? null
    const amount =
      column.type === 'VARCHAR' ? amountOf(cell) : isNumber(column) ? Number(cell ?? NaN) : undefined
    return amount === undefined || Number.isNaN(amount) ? [] : { column, amount }
  })
  if (numbers.every(({ amount }) => amount === 0)) return table
  // Typed columns come first, because they are cheaper to add up.
  for (const { column, amount } of numbers.toSorted((a, b) => +isNumber(b.column) - +isNumber(a.column)))
    if (!isSameAmount(amount, (await sumOf(workspace, table, column)) - amount)) return table
  const subject = label ? `The last row, "${label.slice(0, 60)}",` : 'The last row'
  throw new Fault('value-ambiguous', `${subject} has the sums of the rows above it and may be a total`, {
    hint: `Set footerRows (--footer-rows) to ${notes + 1} to skip it, or to 0 to keep it.`,
    details: { answers: footerAnswers(notes + 1) },
  })
}

const isNumber = ({ type }: Column): boolean => familyOf(type) === 'number'

async function sumOf(workspace: Workspace, table: Table, column: Column): Promise<number> {
  const name = quoteName(column.name)
  if (isNumber(column))
    return Number(await workspace.value(`SELECT fsum(${name}::DOUBLE) FROM ${scan(table)}`))
  let sum = 0
  for await (const chunk of workspace.stream(`SELECT ${name} FROM ${scan(table)}`))
    for (const [cell = null] of chunk) sum += amountOf(cell) ?? 0
  return sum
}

/**
 * A quick test of CSV text with one header row, for files that are to be read together. It is false only if the last
 * row is surely no total. The notation of a column is not known yet, so both decimal marks are tried.
 */
export function mayEndInTotal(text: string): boolean {
  const header = text.slice(0, text.indexOf('\n')).replaceAll(/"[^"]*"/g, '')
  const [delimiter = ','] = [',', ';', '\t', '|'].toSorted(
    (a, b) => header.split(b).length - header.split(a).length,
  )
  const field = `(?:"[^"]*(?:""[^"]*)*"|[^${delimiter}"\\r\\n]*)`
  const body = `${text.trimEnd()}\n`
  const last = delimiter + body.slice(body.lastIndexOf('\n', body.length - 2) + 1, -1)
  const cells = [...last.matchAll(new RegExp(`[${delimiter}](${field})`, 'gy'))]
  if (cells.map(([all]) => all).join('') !== last || !/[^,;|"\s]/.test(last)) return true
  const sizes = cells.map(([, cell = '']) => Math.abs(amountOf(cell.replaceAll('"', '')) ?? 0))
  const largest = Math.max(...sizes)
  if (largest === 0) return false
  const before = `(?:${field}[${delimiter}]){${sizes.indexOf(largest)}}`
  const row = new RegExp(`(?:${before}(${field})(?:[${delimiter}]${field})*)?\\r?\\n`, 'gy')
  const column: string[] = []
  let length = 0
  for (const [all, cell = ''] of body.matchAll(row)) {
    length += all.length
    column.push(cell.replaceAll('"', ''))
  }
  if (length < body.length) return true
  return (['.', ','] as const).some((decimal) => {
    const amounts = column.slice(1).map((cell) => amountOf(cell, decimal) ?? 0)
    const total = amounts.pop() ?? 0
    return (
      total !== 0 &&
      isSameAmount(
        total,
        amounts.reduce((sum, amount) => sum + amount, 0),
      )
    )
  })
}
