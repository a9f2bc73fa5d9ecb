// The interface of a replica's target, and the state that the target stores with the rows.
import type { Exclusion } from './exclusions.ts'
import type { Client } from 'pg'
import type { TextRow } from '../data/columns.ts'
import type { Layout } from './evolution.ts'
import type { RowHolders } from './row-holders.ts'
import type { Shape, SourceTable } from './source-tables.ts'

export interface CopiedTable {
  readonly name: string
  /** Missing while the table belongs to the replica, but has yet to be copied. */
  readonly shape?: Shape | undefined
  /** The columns that the target has. Format 1 has none. */
  readonly layout?: Layout | undefined
  /** The types of its columns in the target. */
  readonly types?: readonly string[]
  /** Until its first copy: the tables that had its name, whose row security it gets. */
  readonly predecessors?: readonly string[] | undefined
  /** Of all rows, for a table that is not streamed. */
  readonly checksum?: string | undefined
  /** The `pg_snapshot` in which the checksum was computed. */
  readonly snapshot?: string | undefined
}

export interface ReplicaState {
  readonly format: 1 | 2
  /** The server's system identifier, the database and the schema. */
  readonly source: string
  /** The name of the slot and of the publication. */
  readonly slot: string
  /** An administrator's publication, which is used instead. */
  readonly publication?: string | undefined
  /** The target has every transaction that committed before this position. */
  readonly lsn: string
  readonly tables: readonly CopiedTable[]
  readonly excluded?: readonly Exclusion[]
  readonly holders?: RowHolders
  /** The former names of tables, each with the current name. */
  readonly renamed?: readonly (readonly [former: string, current: string])[]
}

/** The net effect of some transactions on a table. With a key, applying it twice does no harm. */
export interface TableChanges {
  readonly isTruncated: boolean
  /** Whole rows, of which only the key counts if there is one. */
  readonly deletes: readonly TextRow[]
  readonly upserts: readonly TextRow[]
}

/** A copy of a table that readers do not see yet. */
export interface Staged {
  /** A table or file. */
  readonly place: string
  readonly rows: number
  readonly types: readonly string[]
  discard(this: void): Promise<void>
}

/** The rows that a target had at one moment. */
export interface Frozen extends AsyncDisposable {
  equals(table: SourceTable, types: readonly string[], source: Client): Promise<boolean>
}

/** A target without transactions applies each call at once, and the changes after its state are repeated after a crash. */
export interface TargetTransaction extends AsyncDisposable {
  /** Gives the table the columns and rows of a copy. */
  install(table: SourceTable, copy: Staged, before: Layout | undefined): Promise<void>
  /** Changes the columns but no value, and returns their types. */
  alter(table: SourceTable, before: CopiedTable, after: Layout): Promise<readonly string[]>
  apply(table: SourceTable, types: readonly string[], changes: TableChanges): Promise<void>
  /** Tells a second transaction the current tables, at a moment when the first is not open. */
  refresh?(tables: readonly SourceTable[]): Promise<void>
  /** Only for an atomic target. */
  rename(name: string, next: string): Promise<void>
  /**
   * Gives a table without row security that of the table whose name or rows it takes. Throws if it takes rows and has
   * other policies.
   */
  inheritSecurity?(name: string, from: string, takes: 'name' | 'rows'): Promise<void>
  /** Throws if the table has row security that a successor would lack, unless the user has excluded it. */
  drop(name: string, isExcluded?: boolean): Promise<void>
  /** Without a state, the tables no longer belong to a replica. */
  commit(state: ReplicaState | undefined): Promise<void>
}

export interface Target extends AsyncDisposable {
  /** Tells it from other targets of the same source. */
  readonly location: string
  /** Names that differ only in case would collide. */
  readonly ignoresCase: boolean
  /** It cannot have a table without columns. */
  readonly needsColumns: boolean
  /** It has transactions. */
  readonly isAtomic: boolean
  /** A second transaction can stay open while others commit. */
  readonly isConcurrent: boolean
  /** Copies what `source` sees. Transactions can run meanwhile. */
  stage(table: SourceTable, source: Client): Promise<Staged>
  freeze(tables: readonly SourceTable[]): Promise<Frozen>
  state(): Promise<ReplicaState | undefined>
  /** Those of these tables that the target lacks. */
  missing(names: readonly string[]): Promise<string[]>
  /** Disposing of the result without a commit rolls it back. */
  begin(tables: readonly SourceTable[], isSecond?: boolean): Promise<TargetTransaction>
}

export interface TargetContext {
  readonly schema: string | undefined
  readonly sourceSchema: string
  /** See `Supervisor.id`. */
  readonly owner: string | undefined
  readonly signal: AbortSignal
  readonly warn: (message: string) => void
}
