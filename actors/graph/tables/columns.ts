// How the cells of a table become rows.
import type { Row } from '../files/record.ts'

export interface Columns {
  /** Whether Troupe wrote the table, which then has no totals or units. */
  readonly isExact: boolean
  /** Receives all rows before the first is read. */
  observe?(cells: readonly string[]): void
  /** Throws if the row cannot be read. Records count from 1. */
  read(cells: readonly string[], record: number): Row
  /** The decisions that the user should check, once all rows are read. */
  notes?(): string[]
}
