// How a terminal shows a command's result, or each record of its stream.
import type { Column } from './columns.ts'
import type { Style } from './style.ts'

export interface View<D, I = unknown> {
  /** Text without a trailing newline. An empty result prints nothing. */
  print(data: D, style: Style): string
  /** Whether the data means failure: exit code 1 without a fault. */
  isNo?(data: D): boolean
  readonly table?: Table<D, never>
  /** The progress unit; default a plain count. */
  readonly counts?: 'bytes'
  /** Wait for the result even after cancellation, because it reports the partial outcome. */
  readonly hasLastWord?: boolean
  /** For a command with `dryRun` and `yes`: what an interactive user must confirm, given the result of a dry run. */
  question?(plan: D, style: Style): string | undefined
  /** Printed before a stream's records. */
  head?(input: I, style: Style): string
  /** The whole screen for one record, on a terminal that is redrawn. */
  screen?(record: D, style: Style): string
  /** Changes a stream's input to suit where the output goes. */
  suit?(input: I, style: Style): object
}

/** A table that a command prints, so that a test can compare its columns with the data. */
export interface Table<D, R> {
  rows(data: D): readonly R[]
  readonly columns: readonly Column<R>[]
}

export function table<D, R>(rows: (data: D) => readonly R[], columns: readonly Column<R>[]): Table<D, never> {
  return { rows, columns } as unknown as Table<D, never>
}
