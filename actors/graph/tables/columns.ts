// How the cells of a table become rows.
import type { Row, RowKind } from '../files/record.ts'

export interface Columns {
  /** Whether Troupe wrote the table, which then has no totals or units. */
  readonly isExact: boolean
  /** The names of the fields and properties that the rows can give. */
  readonly names: readonly string[]
  /** Receives all rows before the first is read. */
  observe?(cells: readonly string[]): void
  /** Throws if the row cannot be read. Records count from 1. */
  read(cells: readonly string[], record: number): Row
  /** Throws if the row contradicts the kind of its table. */
  kindOf(row: Row): RowKind
  /** The decisions that the user should check, once all rows are read. */
  notes?(): string[]
}
