// What indexes need from SQLite or PostgreSQL.
import type { Journal } from '../../runtime/contracts/journal.ts'
import type { ChangedRecord } from './freshness/record-writes.ts'

export type SqlValue = string | number | Uint8Array | null
export type ColumnType = 'text' | 'bigint' | 'bytea'

/** Many rows for one `insert … on conflict`, in which the table is called `t`. */
export interface Upsert {
  readonly table: string
  readonly columns: readonly (readonly [name: string, type: ColumnType])[]
  /** Sorted by their key, so that concurrent statements lock them in the same order. */
  readonly rows: readonly (readonly SqlValue[])[]
  readonly onConflict: string
}

/** An entity's newest record in a range of the journal, and the position of its first. */
export type Change = readonly [path: string, seq: number, position: number]

export interface ChangePage {
  readonly changes: readonly Change[]
  readonly next: number
}

/** A reader at the end of a shared store's records. */
export interface RecordTail {
  /**
   * The records of these types that any node has committed since the last call, or `skipped` if there were too many
   * to read. Calls must not overlap.
   */
  read(types: readonly string[]): Promise<readonly ChangedRecord[] | 'skipped'>
}

export interface IndexDatabase {
  /** Whether all nodes use the same tables. */
  readonly isShared: boolean
  /** Goes before the name of a table. */
  readonly prefix: string
  /** The definitions of a column of paths, which sorts by bytes, and of a column of sort keys. */
  readonly columnTypes: { readonly path: string; readonly key: string }
  /** Parameters are `$1`, `$2` and so on. */
  all<Row>(sql: string, values?: readonly SqlValue[]): Promise<Row[]>
  hasTable(name: string): Promise<boolean>
  upsert(upsert: Upsert): Promise<void>
  /** The changes to one type's paths from a position on, as far as one call reads but at most up to `to`. */
  changes(type: string, from: number, to: number): Promise<ChangePage>
  /** On a shared store: the types that have records in a range of positions. */
  changedTypes?(from: number, to: number): Promise<ReadonlySet<string>>
  /** On a shared store: starts at the journal's tip. */
  openTail?(journal: Pick<Journal, 'tip' | 'refreshTip'>): RecordTail
  /** Removes overwritten values from the files. */
  scrub(): Promise<void>
  close(): Promise<void>
}
