// The interface of a replica's target, and the state that the target stores with the rows.
import type { Client } from 'pg'
import type { Shape } from '../connectors/postgres/captured-table.ts'
import type { TextRow } from '../data/columns.ts'
import type { SourceTable } from './source-tables.ts'

export interface CopiedTable {
  readonly name: string
  /** Missing while the table belongs to the replica, but has yet to be copied. */
  readonly shape?: Shape
  /** The types of its columns in the target. */
  readonly types?: readonly string[]
  /** Of all rows, for a table that is not streamed. */
  readonly checksum?: string | undefined
}

export interface ReplicaState {
  readonly format: 1
  /** The server's system identifier, the database and the schema. */
  readonly source: string
  /** The name of the slot and of the publication. */
  readonly slot: string
  /** The target has every transaction that committed before this position. */
  readonly lsn: string
  readonly tables: readonly CopiedTable[]
}

/** The net effect of some transactions on a table. Applying it twice does no harm. */
export interface TableChanges {
  readonly isTruncated: boolean
  /** Whole rows, of which only the key counts. */
  readonly deletes: readonly TextRow[]
  readonly upserts: readonly TextRow[]
}

/** A target without transactions applies each call at once, and the changes after its state are repeated after a crash. */
export interface TargetTransaction extends AsyncDisposable {
  /** Replaces the table by what `source` sees. */
  copy(table: SourceTable, source: Client): Promise<{ rows: number; types: readonly string[] }>
  /** Returns false, and changes nothing, if the types cannot hold a value. */
  apply(table: SourceTable, types: readonly string[], changes: TableChanges): Promise<boolean>
  drop(name: string): Promise<void>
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
  state(): Promise<ReplicaState | undefined>
  /** Those of these tables that the target lacks. */
  missing(names: readonly string[]): Promise<string[]>
  /** Disposing of the result without a commit rolls it back. */
  begin(tables: readonly SourceTable[]): Promise<TargetTransaction>
}

export interface TargetContext {
  readonly schema: string | undefined
  readonly sourceSchema: string
  readonly signal: AbortSignal
  readonly warn: (message: string) => void
}
