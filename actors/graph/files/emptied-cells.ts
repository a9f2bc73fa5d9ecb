// Reads the records of rows that were imported with the rules of 0.4.0. There, a row emptied the cells of its columns
// that it lacked, whichever table had given them. The records of those tables still have the cells, so without this
// reader an import would take their absence for an edit, and ignore the same value in a later table.
import { cellsOf, cellsOfRow, columnOf, rowRecordsOf } from './row-cells.ts'
import type { NodeState } from '../store/node-state.ts'
import type { Cells, RowRecord } from './row-cells.ts'

/**
 * Leaves out the cells that a later row has emptied, and that the node still lacks.
 * @param record has given the cells. Without one, they date from before all rows.
 * @param except tables whose rows do not count
 */
export function withoutEmptied(
  state: NodeState,
  cells: Cells,
  record?: RowRecord,
  except?: ReadonlySet<string>,
): Cells {
  if (record !== undefined && record.rules === undefined) return cells
  const later = rowRecordsOf(state)
    .flatMap(([table, row]) => (orderOf(row) > orderOf(record) && except?.has(table) !== true ? [row] : []))
    .toSorted((a, b) => orderOf(b) - orderOf(a))
    .map((row) => ({ given: cellsOfRow(row), empty: row.empty ?? [] }))
  if (later.length === 0) return cells
  const current = cellsOf(state)
  const isEmptied = (key: string): boolean => {
    const column = columnOf(key)
    const last = later.find(
      ({ given, empty }) =>
        empty.includes(column) || given.keys().some((other) => columnOf(other) === column),
    )
    return last?.given.has(key) === false && !current.has(key)
  }
  return new Map(cells.entries().filter(([key]) => !isEmptied(key)))
}

/**
 * The record that replaces `own`. It keeps what `own` says about other tables' cells.
 * @param isLatest the row gives cells again that a later row had emptied
 */
export function successorOf(
  state: NodeState,
  own: RowRecord | undefined,
  row: RowRecord,
  isLatest: boolean,
): RowRecord {
  if (own?.rules === undefined) return row
  const order = isLatest ? Math.max(...rowRecordsOf(state).map(([, other]) => orderOf(other))) + 1 : own.order
  return { ...row, order, empty: own.empty, rules: own.rules }
}

const orderOf = (record: RowRecord | undefined): number => record?.order ?? 0
