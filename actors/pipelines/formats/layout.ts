// Finds the table in a CSV file or sheet: its header below any title rows, and its rows without blanks and footers.
import { Fault } from 'troupe'
import { uniqueNames } from '../data/columns.ts'
import {
  hasOnlyFirstCell,
  headerIndex,
  isDataRow,
  isFilled,
  isNoteRow,
  isSubheader,
  isUnitsRow,
  isValue,
  repeatsHeader,
  totalLabel,
} from 'troupe/tables'
import { footerAnswers } from '../data/question.ts'
import { checkNoError } from './error-footer.ts'
import { SeriesFooter } from './series-footer.ts'
import type { TextRow } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { FormatOptions } from './format.ts'

export interface Layout {
  /** The index of the first data row. */
  readonly start: number
  readonly names: readonly string[]
  /** The cells of the header as they were read. */
  readonly header?: Readonly<TextRow>
  /** The positions of columns without a name. */
  readonly unnamed: readonly number[]
  /** A row with fewer fields is rejected. */
  readonly fieldsMin: number
  /** The table was pasted from a Markdown code block. */
  readonly isFenced: boolean
  /** Every line is followed by an empty one, which is no row. */
  readonly isDoubleSpaced?: boolean
}

/** @param mayHaveRowNames a header that is one field short cannot come from unquoted commas in the rows */
export function findLayout(
  workspace: Workspace,
  sample: readonly TextRow[],
  options: FormatOptions,
  mayHaveRowNames = false,
): Layout {
  const index = options.skipRows ?? tableStart(sample)
  const header = sample[index]
  if (header === undefined) {
    throw new Fault('file-empty', 'The file has no header and no rows', { hint: 'Export the file again.' })
  }
  if (options.skipRows === undefined && sample.slice(0, index).some((row) => row.some(isFilled))) {
    workspace.warn(`The table starts in row ${index + 1}; set skipRows if that is wrong`)
  }
  const isFenced = index > 0 && isFence(sample[0] ?? [])
  const below = sample.slice(index + 1).filter((row) => row.some(isFilled))
  if (!(options.header ?? hasHeader(workspace, header, below, options))) {
    const names = uniqueNames(header.map(() => null))
    return { start: index, names, unnamed: [], isFenced, fieldsMin: names.length }
  }
  const [second = [], third = []] = sample.slice(index + 1)
  const hasUnits = isUnitsRow(second, third)
  const hasSubheader = !hasUnits && options.header === undefined && isSubheader(header, second, third)
  if (hasUnits) workspace.warn(`Row ${index + 2} has the units of the columns and is skipped`)
  if (hasSubheader)
    workspace.warn(`Row ${index + 2} is read as part of the header; set header to true if it is data`)
  let labels = hasSubheader
    ? header.map((cell, position) => [cell, second[position]].filter(isFilled).join(' '))
    : header
  if (mayHaveRowNames && hasRowNames(header, below)) {
    workspace.warn('The header is one field short, so the first field of each row is read as its name')
    labels = [null, ...labels]
  }
  const twice =
    options.series === true
      ? labels.find((cell, position) => isFilled(cell) && labels.indexOf(cell) < position)
      : undefined
  if (twice) workspace.warn(`A file has two columns "${twice}", and only the first keeps that name`)
  return {
    start: index + (hasUnits || hasSubheader ? 2 : 1),
    header,
    isFenced,
    names: uniqueNames(labels.map((cell) => cell?.trim().normalize() ?? null)),
    unnamed: labels.flatMap((cell, position) => (isFilled(cell) ? [] : [position])),
    fieldsMin: fieldsMinOf(workspace, labels, below),
  }
}

/** A row that has every field and fills most of them is no title, and a title needs a table below it. */
function tableStart(sample: readonly TextRow[]): number {
  const index = headerIndex(sample)
  const first = sample.findIndex((row) => row.some(isFilled))
  const [title = [], header = []] = [sample[first], sample[index]]
  const count = title.filter(isFilled).length
  const isRecord =
    title.length === header.length &&
    count > 2 &&
    !title[0]?.startsWith('#') &&
    (count > title.length / 2 || index === sample.length - 1)
  return isRecord ? first : index
}

function hasHeader(
  workspace: Workspace,
  first: TextRow,
  below: readonly TextRow[],
  { previous = [] }: FormatOptions,
): boolean {
  if (!first.some(isValue)) return true
  const isKnown = first.filter(isFilled).every((cell) => previous.some(({ name }) => name === cell?.trim()))
  if (!isKnown && isDataRow(first, below)) {
    workspace.warn('The first row is read as data; set header to true if it has the names of the columns')
    return false
  }
  workspace.warn('The header contains numbers or dates; set header to false if the file has none')
  return true
}

/** R writes no name above the unique names of its rows. */
function hasRowNames(header: TextRow, rows: readonly TextRow[]): boolean {
  // The sample may end within its last row.
  const whole = rows.length > 2 ? rows.slice(0, -1) : rows
  return (
    whole.every((row) => row.length === header.length + 1 && isFilled(row[0])) &&
    whole.some((row) => isFilled(row.at(-1))) &&
    new Set(whole.map(([name]) => name)).size === whole.length
  )
}

/** A single short row is probably damaged, but some programs always leave out empty fields at the end. */
function fieldsMinOf(workspace: Workspace, labels: TextRow, rows: readonly TextRow[]): number {
  const named = labels.findLastIndex(isFilled) + 1
  const short = rows.map(({ length }) => length).filter((length) => length > 1 && length < named)
  if (short.length < Math.max(2, rows.length / 2)) return named
  workspace.warn(`Most rows have fewer than ${named} fields; the missing ones at the end are read as empty`)
  return Math.min(...short)
}

function isFence([first, ...others]: TextRow): boolean {
  return /^```\w*$/.test(first ?? '') && !others.some(isFilled)
}

/** Last rows of a CSV file or sheet that are searched for a total, which notes may follow. */
export const totalRowsFromEndMax = 5

/**
 * Drops blank rows, repeated headers and the footer. In a table of one column, a blank row before the last value is a
 * null. Throws `value-ambiguous` if the table seems to end in a total, or in a note that may be a record.
 */
export async function* bodyRows<T extends { cells: TextRow }>(
  workspace: Workspace,
  rows: AsyncIterable<T> | Iterable<T>,
  layout: Layout,
  options: FormatOptions,
): AsyncGenerator<T> {
  const held: { row: T; nulls: T[] }[] = []
  const hasNullRows = layout.names.length === 1 && layout.isDoubleSpaced !== true
  const footer = options.series === true && options.footerRows !== undefined ? new SeriesFooter() : undefined
  let nulls: T[] = []
  let nullCount = 0
  let total: { label: string; count: number } | undefined
  let subtotal: string | undefined
  let count = 0
  let headers = 0
  let followsBlank = false
  let noteCount = 0
  let isFooter = false
  let hasSparseRows = false
  for await (const row of rows) {
    workspace.signal.throwIfAborted()
    if (layout.isFenced && isFence(row.cells)) continue
    if (!row.cells.some(hasNullRows ? (cell) => cell === '' || isFilled(cell) : isFilled)) {
      if (hasNullRows) nulls.push(row)
      followsBlank = true
      continue
    }
    if (repeatsHeader(row.cells, layout.header ?? [])) {
      if (headers++ === 0) workspace.warn('The header is repeated among the rows, where it is skipped')
      continue
    }
    held.push({ row, nulls })
    nulls = []
    if (noteCount === 0) isFooter = followsBlank
    followsBlank = false
    // Without a blank row above it, a short note is rejected like any other short row.
    const isNote =
      options.footerRows === undefined &&
      isNoteRow(row.cells, layout.names.length) &&
      (isFooter || (count > 0 && !hasSparseRows && row.cells.length >= layout.fieldsMin))
    noteCount = isNote ? noteCount + 1 : 0
    if (!isNote && hasOnlyFirstCell(row.cells)) hasSparseRows = true
    for (const first of held.splice(0, held.length - (options.footerRows ?? noteCount))) {
      if (nullCount === 0 && first.nulls.length > 0)
        workspace.warn('The table has one column, so its empty rows are read as null')
      nullCount += first.nulls.length
      yield* first.nulls
      const next = first.row
      const label = totalLabel(next.cells)
      if (label !== undefined) total ??= { label, count }
      else if (
        total !== undefined &&
        (next.cells.filter(isFilled).length > 1 || count - total.count >= totalRowsFromEndMax)
      ) {
        if (subtotal === undefined)
          workspace.warn(
            `A row that starts with "${total.label}" is read as data; filter it out if it is a subtotal`,
          )
        subtotal = total.label
        total = undefined
      }
      footer?.addRecord(next.cells)
      yield next
      if (++count >= (options.limit ?? Infinity)) return
    }
  }
  if (nulls.length > 0)
    workspace.warn(`The table has one column; ${nulls.length} empty rows at its end are skipped`)
  const lastRows = held.map(({ row }) => row)
  checkNoError(
    lastRows.map(({ cells }) => cells),
    layout.names.length,
  )
  if (total !== undefined && options.series === true && options.footerRows)
    throw new Fault(
      'value-ambiguous',
      `A row above the footer starts with "${total.label}" and may be a total`,
      {
        hint: 'Raise footerRows, or remove the row.',
      },
    )
  if (options.footerRows === undefined && total !== undefined) {
    throw new Fault('value-ambiguous', `A row at the end starts with "${total.label}" and may be a total`, {
      hint: `Set footerRows (--footer-rows) to ${count - total.count + noteCount} to skip it, or to 0 to keep it.`,
      details: { answers: footerAnswers(count - total.count + noteCount) },
    })
  }
  for (const record of footer?.recordsIn(workspace, lastRows, layout.names.length) ?? []) {
    options.onNoFooter?.()
    yield record
  }
  if (noteCount === 0) return
  const note = held[0]?.row.cells[0]?.slice(0, 60)
  if (!isFooter) {
    throw new Fault('value-ambiguous', `A row at the end starts with "${note}" and may be a footer`, {
      hint: `Set footerRows (--footer-rows) to ${noteCount} to skip it, or to 0 to keep it.`,
      details: { answers: footerAnswers(noteCount) },
    })
  }
  options.onNotes?.(noteCount)
  workspace.warn(`The footer that starts with "${note}" is skipped; set footerRows to 0 if it is data`)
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
