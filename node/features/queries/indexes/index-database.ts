// What indexes need from SQLite or PostgreSQL.
import type { StoredRecord } from '../../../../runtime/durable/state/replay.ts'
import type { Item, SqlValue } from '../plan/index-items.ts'
import type { IndexPolicy } from './index-policy.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { ChangedRecord } from './record-writes.ts'

export type ColumnType = 'text' | 'bigint' | 'bytea'

/** Many rows for one `insert … on conflict`, in which the table is called `t`. */
export interface Upsert {
  readonly table: string
  readonly columns: readonly (readonly [name: string, type: ColumnType])[]
  /** Sorted by their key, so that concurrent statements lock them in the same order. */
  readonly rows: readonly (readonly SqlValue[])[]
  readonly onConflict: string
}

/** Rows of an index's table, which is called `t` in `onConflict`, together with their items. */
export interface RowWrite {
  /** The table's name without its schema. */
  readonly name: string
  readonly columns: readonly string[]
  readonly rows: readonly {
    readonly id: string
    readonly seq: number
    readonly values: readonly SqlValue[]
    /** They replace the stored items if the row is written. Undefined keeps those, and cannot insert a row. */
    readonly items: readonly Item[] | undefined
  }[]
  readonly onConflict: string
}

export interface SqlIndex {
  readonly name: string
  /** What follows `create index NAME on TABLE`. */
  readonly definition: string
}

export interface ReadOptions {
  /** Its time grows with the table. Such statements run one at a time, on a connection that no lookup waits for. */
  readonly isSlow?: boolean
  /** On a shared store: when no caller waits for the result any longer, so that the statement is cancelled. */
  readonly abandonedAfterMs?: number | undefined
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
  readonly policy: IndexPolicy
  /** Goes before the name of a table. */
  readonly prefix: string
  /** The definitions of a column of paths, which sorts by bytes, and of a column of sort keys. */
  readonly columnTypes: { readonly path: string; readonly key: string }
  /**
   * Writes a statement with the `count` of the matches for each `group` (a column and a comma, or empty) and `summand`.
   * The safe integers of a group share a row without a summand, with their sum in `integers` and `magnitude` (without signs).
   */
  readonly integerTallies: (matches: string, group: string) => string
  /** Parameters are `$1`, `$2` and so on. */
  all<Row>(sql: string, values?: readonly SqlValue[], options?: ReadOptions): Promise<Row[]>
  hasTable(name: string): Promise<boolean>
  upsert(upsert: Upsert): Promise<void>
  /** One transaction. @returns the ids of the rows that were written */
  putRows(write: RowWrite): Promise<readonly string[]>
  /** Takes no lock if the table exists. */
  createTable(name: string, columns: string): Promise<void>
  /** Creates those that are missing. A shared store may finish that in the background, so call it again from time to time. */
  createIndexes(table: string, indexes: readonly SqlIndex[]): Promise<void>
  /** @returns false if another session uses the table */
  dropTable(name: string): Promise<boolean>
  /** On a shared store: renews the planner's statistics of a table and its items, unless they are locked. */
  analyze?(name: string): Promise<void>
  /** On a shared store: the records of entities from their newest snapshots on. Leaves out entities with very many. */
  currentRecords?(ids: readonly string[]): Promise<ReadonlyMap<string, readonly StoredRecord[]>>
  /** The changes to one type's paths from a position on, as far as one call reads but at most up to `to`. */
  changes(type: string, from: number, to: number): Promise<ChangePage>
  /** On a shared store: all committed changes from a position on, also those beyond the journal's tip. */
  changesFrom?(type: string, from: number): Promise<readonly Change[]>
  /** On a shared store: the types that have records in a range of positions. */
  changedTypes?(from: number, to: number): Promise<ReadonlySet<string>>
  /** On a shared store: starts at the journal's tip. */
  openTail?(journal: Pick<Journal, 'tip' | 'refreshTip'>): RecordTail
  /** In SQLite: empties the write-ahead log now, because doing so when it is full blocks other statements for longer. */
  checkpoint?(): Promise<void>
  /** In SQLite: deletes a damaged file, with all tables. */
  discard?(): Promise<void>
  /** Removes overwritten values from the files. */
  scrub(): Promise<void>
  close(): Promise<void>
}
