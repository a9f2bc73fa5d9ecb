// Finds the table in a CSV file or sheet: its header below any title rows, and its rows without blanks and footers.
import { Fault } from 'troupe'
import { uniqueNames } from '../data/columns.ts'
import { notations } from '../data/notations.ts'
import type { TextRow } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { FormatOptions } from './format.ts'

export interface Layout {
  /** The index of the first data row. */
  readonly start: number
  readonly names: readonly string[]
  /** The positions of columns without a name. */
  readonly unnamed: readonly number[]
}

export function isFilled(cell: string | null | undefined): boolean {
  return (cell ?? '').trim() !== ''
}

export function isValue(cell: string | null): boolean {
  return cell !== null && notations.some(({ pattern }) => pattern.test(cell.trim()))
}

/** The most frequent number, and the first of them in a tie. */
export function mostCommon(numbers: readonly number[]): number {
  const groups = [...Map.groupBy(numbers, (value) => value)]
  return groups.toSorted((a, b) => b[1].length - a[1].length)[0]?.[0] ?? 0
}

export function findLayout(workspace: Workspace, sample: readonly TextRow[], options: FormatOptions): Layout {
  const index = options.skipRows ?? headerIndex(sample)
  const header = sample[index]
  if (header === undefined) {
    throw new Fault('file-empty', 'The file has no header and no rows', { hint: 'Export the file again.' })
  }
  if (options.skipRows === undefined && sample.slice(0, index).some((row) => row.some(isFilled))) {
    workspace.log(`The table starts in row ${index + 1}; set skipRows if that is wrong`)
  }
  if (options.header === false)
    return { start: index, names: uniqueNames(header.map(() => null)), unnamed: [] }
  if (options.header === undefined && header.some(isValue)) {
    workspace.log('The header contains numbers or dates; set header to false if the file has none')
  }
  return {
    start: index + 1,
    names: uniqueNames(header.map((cell) => cell?.trim().normalize() ?? null)),
    unnamed: header.flatMap((cell, position) => (isFilled(cell) ? [] : [position])),
  }
}

const extent = (row: TextRow): number => row.findLastIndex(isFilled) + 1

/** Title rows are narrower than the header, and the header has no numbers or dates unless they name periods. */
function headerIndex(sample: readonly TextRow[]): number {
  const filled = sample.map((row) => row.filter(isFilled).length)
  const first = filled.findIndex((count) => count > 0)
  const usual = mostCommon(filled.filter((count) => count > 1).toReversed())
  const usualExtent = mostCommon(sample.filter((_, index) => filled[index] === usual).map(extent))
  const wide = sample.findIndex(
    (row, index) =>
      (filled[index] ?? 0) >= Math.max(1, usual - 1) &&
      extent(row) >= usualExtent &&
      !(row[0]?.startsWith('# ') === true && sample[index + 1]?.some(isValue) === false),
  )
  if (wide <= first || wide > 30) return first
  // A narrower row of names directly above data is a header with unnamed columns.
  const isData = sample[wide]?.some(isValue) === true
  return isData && (filled[wide - 1] ?? 0) > 1 ? wide - 1 : wide
}

export function totalLabel(cells: Readonly<TextRow>): string | undefined {
  return /^((grand )?totals?|summe|gesamt|итого|всего):?$/i.exec(cells.find(isFilled)?.trim() ?? '')?.[0]
}

/** Drops blank rows and the footer. Throws `value-ambiguous` if the last row looks like a total. */
export async function* bodyRows<T extends { cells: TextRow }>(
  workspace: Workspace,
  rows: AsyncIterable<T> | Iterable<T>,
  options: FormatOptions,
): AsyncGenerator<T> {
  const held: T[] = []
  let last: T | undefined
  let count = 0
  for await (const row of rows) {
    workspace.signal.throwIfAborted()
    if (!row.cells.some(isFilled)) continue
    held.push(row)
    last = held.length > (options.footerRows ?? 0) ? held.shift() : undefined
    if (last === undefined) continue
    yield last
    if (++count >= (options.limit ?? Infinity)) return
  }
  const label = totalLabel(last?.cells ?? [])
  if (options.footerRows === undefined && label !== undefined) {
    throw new Fault('value-ambiguous', `The last row starts with "${label}" and may be a total`, {
      hint: 'Set footerRows (--footer-rows) to 1 to skip it, or to 0 to keep it.',
    })
  }
}

/** Removes the columns that have neither a name nor values, and renumbers the others. */
export async function dropEmptyColumns(
  workspace: Workspace,
  relation: string,
  layout: Layout,
): Promise<{ relation: string; kept: { name: string; position: number }[] }> {
  const all = layout.names.map((name, position) => ({ name, position }))
  if (layout.unnamed.length === 0) return { relation, kept: all }
  const list = layout.unnamed.map((position) => `count(nullif(trim(c${position}), ''))`)
  const [counts = []] = await workspace.query(`SELECT ${list.join(', ')} FROM ${relation}`)
  const kept = all.filter(({ position }) => counts[layout.unnamed.indexOf(position)] !== '0')
  const renumbered = kept.map(({ position }, index) => `c${position} AS c${index}`)
  return { relation: `(SELECT ${renumbered.join(', ')} FROM ${relation})`, kept }
}
