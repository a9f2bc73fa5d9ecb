// With the rules of 0.4.0, a row refreshes its node: in the columns of its table, it succeeds the rows that were
// imported before, under whatever file name. So next month's export also empties cells and removes tags.
import { cellsOfRow, columnOf, hasColumnFor } from './row-cells.ts'
import type { Cells, RowRecord, Table } from './row-cells.ts'

export interface Predecessors {
  /** The records that the row succeeds, including `own`. */
  readonly rows: readonly RowRecord[]
  readonly own: RowRecord | undefined
  /** What an export or an earlier release has recorded. */
  readonly base: Cells
}

/** Returns the cells with which the row is compared, and the record to store for it. */
export function refreshOf(
  table: Table,
  row: RowRecord,
  { rows, own, base }: Predecessors,
): { last: Cells; record: RowRecord } {
  const ownCells: Cells = own === undefined ? new Map<string, string>() : cellsOfRow(own)
  const [given, last] = [cellsOfRow(row), latestCells(base, rows)]
  for (const [key, cell] of last)
    if (!given.has(key) && !hasColumnFor(table, key) && ownCells.get(key) !== cell) last.delete(key)
  const put = { ...row.put }
  // An empty cell does not remove these fields.
  for (const field of ['title', 'type', 'text'] as const) {
    const kept = ownCells.has(field) ? last.get(field) : undefined
    if (kept !== undefined) put[field] ??= JSON.parse(kept) as string
  }
  const removed = [...last.keys()].filter((key) => /^(tag|property):/.test(key) && !given.has(key))
  const empty = new Set([...(own?.empty ?? []), ...removed.map(columnOf)]).difference(
    new Set(given.keys().map(columnOf)),
  )
  const isChanged = removed.length > 0 || given.entries().some(([key, cell]) => last.get(key) !== cell)
  const order = isChanged || own === undefined ? Math.max(0, ...rows.map(orderOf)) + 1 : own.order
  return { last, record: { ...row, put, order, ...(empty.size > 0 && { empty: [...empty] }) } }
}

const orderOf = ({ order = 0 }: RowRecord): number => order

function latestCells(base: Cells, rows: readonly RowRecord[]): Cells {
  const latest = new Map(base)
  for (const row of rows.toSorted((a, b) => orderOf(a) - orderOf(b))) {
    const cells = cellsOfRow(row)
    const columns = new Set([...(row.empty ?? []), ...cells.keys().map(columnOf)])
    for (const key of latest.keys()) if (columns.has(columnOf(key))) latest.delete(key)
    for (const [key, cell] of cells) latest.set(key, cell)
  }
  return latest
}
