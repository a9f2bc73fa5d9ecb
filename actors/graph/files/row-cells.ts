// What a node remembers of a table's row, and the cells in which rows and nodes are compared.
import { getField } from '../store/node-state.ts'
import { exportColumns } from './csv.ts'
import { rowRecordPrefix, stateOf } from './source-file.ts'
import type { Edge, PutOperation } from '../model.ts'
import type { NodeState } from '../store/node-state.ts'

export interface Table {
  readonly key: string
  readonly columns: ReadonlySet<string>
}

export interface RowRecord {
  readonly put: PutOperation
  /** Set if the node stands for an edge. */
  readonly ends?: Omit<Edge, 'properties'> | undefined
  /** See `emptied-cells.ts`. Such a record has the row's place among the node's rows, and the columns that it has emptied. */
  readonly rules?: '0.4' | undefined
  readonly order?: number | undefined
  readonly empty?: readonly string[] | undefined
}

/** The JSON of a node's content by field, with its text as the field `text`. */
export type Cells = Map<string, string>

export const rowRecordOf = (state: NodeState, table: string): RowRecord | undefined =>
  (getField(state, rowRecordPrefix + table) as RowRecord | null) ?? undefined

/** By the key of the table. */
export function rowRecordsOf(state: NodeState): [table: string, row: RowRecord][] {
  return [...state.fields.keys()]
    .filter((field) => field.startsWith(rowRecordPrefix))
    .map((field) => [field.slice(rowRecordPrefix.length), getField(state, field) as RowRecord])
}

export const cellsOfRow = (row: RowRecord): Cells => cellsOf(stateOf(row))

export function cellsOf({ text, fields }: NodeState): Cells {
  const cells = new Map(fields.entries().filter(([key]) => /^(type$|title$|tag:|property:|file:)/.test(key)))
  return text === '' ? cells : cells.set('text', JSON.stringify(text))
}

export const columnOf = (key: string): string =>
  key.startsWith('tag:') ? 'tags' : key.replace(/^property:/, '')

/** An export has a column for everything. */
export function hasColumnFor({ columns }: Table, key: string): boolean {
  return columns.has(columnOf(key)) || exportColumns.every((name) => columns.has(name))
}
