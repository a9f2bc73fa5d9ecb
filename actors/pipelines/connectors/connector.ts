// The interface that every source and sink implements.
import type { ShapeCheck } from './series/shape.ts'
import type { Column, Table } from '../data/columns.ts'
import type { TypingOptions } from '../data/typing.ts'
import type { Workspace } from '../data/workspace.ts'
import type { ArtifactStore } from '../storage/artifact-store.ts'

/** Validation, the JSON Schema and the forms are derived from these. */
export interface OptionSpec {
  /** A `path` is resolved and confined before the connector sees it. Variables in `sql` become quoted literals. */
  readonly type: 'text' | 'path' | 'sql' | 'count' | 'boolean' | 'list' | 'map'
  readonly summary: string
  /** Default: reads and writes. A task cannot override the `connection` options of a named connection. */
  readonly scope?: 'connection' | 'read' | 'write'
  readonly choices?: readonly string[]
  /** The values of a `map` may be lists of values, or any JSON. */
  readonly values?: 'lists' | 'json'
  readonly isRequired?: boolean
  /** Never shown after it has been saved. */
  readonly isSecret?: boolean
}

export interface Cursor {
  readonly column: Column
  /** The lowest value that a new row can have, in text form. */
  readonly value: string
}

export interface ConnectorContext {
  readonly workspace: Workspace
  /** Identifies the task across runs. It consists of lowercase letters, digits and underscores. */
  readonly taskId: string
  /** Like `taskId`, but the same for all tasks of a pipeline. */
  readonly groupId?: string
  readonly store: ArtifactStore
}

export interface ReadContext extends ConnectorContext {
  /** What `read` returned in the last successful run. */
  readonly position?: unknown
  /** The connector may skip rows below this cursor, but not those without a value. The caller applies the exact filter. */
  readonly cursor?: Cursor | undefined
  /** The source's `cursor`, when a verification reads all rows without that option. */
  readonly cursorField?: string | undefined
  /** Only these columns are needed. A connector that leaves out the others says so with `isProjected`. */
  readonly columns?: readonly string[] | undefined
  /** Set for a preview, which needs only this many rows and must not consume or create anything. */
  readonly limit?: number | undefined
  /** The input of an HTTP source. */
  readonly parents?: Table | undefined
  /** For each sink that the rows reach, whether it replaces the child rows of a parent. */
  readonly replacesChildren?: readonly boolean[] | undefined
  /** No sink would store a row twice if it were read again. */
  readonly allowsRepeats?: boolean | undefined
  /** A sink adds the rows to those of earlier runs. */
  readonly isAccumulated?: boolean | undefined
  /** The key of a sink that upserts the rows as they are. */
  readonly upsertKey?: readonly string[] | undefined
  /** Stored with the pipeline, because it decides the types of files' columns and which copies of files are skipped. */
  readonly isStrict?: boolean | undefined
  /** The task's policy for changed columns. */
  readonly drift?: string | undefined
  /** Set in a run: whether rows that seem to be missing fail it. */
  readonly onMissing?: 'fail' | 'warn' | undefined
  /** The task's `allowEmpty`. */
  readonly allowsEmpty?: boolean | undefined
  /** Set in a run. See `WriteContext`. */
  readonly loadId?: string | undefined
  readonly typing: TypingOptions
  /** For each sink, the queries and scripts before it. Unknown in a preview. */
  readonly transforms?: readonly (readonly unknown[])[] | undefined
  /** Receives the names of the files whose rows were read. */
  readonly onFiles?: ((names: readonly string[]) => void) | undefined
  /** Receives the time at which the newest of the listed files was written. */
  readonly onModified?: ((atMs: number) => void) | undefined
  /** Set in a run. A reader of files lets it check their rows. */
  readonly shape?: ShapeCheck | undefined
  /** The rows go to PostgreSQL sinks only, and through no other task. */
  readonly isPostgresCopy?: boolean | undefined
}

export interface WriteContext extends ConnectorContext {
  /** The same for every attempt of one task in one run, so that a sink can ignore a repeated write. */
  readonly loadId: string
  /** A sink without transactions reports its progress, so that a failed run can say how many rows it has written. */
  readonly onWritten?: (rows: number) => void
}

export interface ReadResult {
  readonly table: Table
  /** Plain data. */
  readonly position?: unknown
  /** The table has every row, but only the columns that were asked for. */
  readonly isProjected?: boolean
  /** When a reading that is no snapshot began. It may lack later changes, so a time cursor does not pass this time. */
  readonly startedMs?: number | undefined
  /**
   * The source changed while it was read, so rows may have been skipped, and a cursor must not advance.
   * `outdatedRows` are the positions of the rows of which the table also has a later version.
   * `idField` has identified the records, so it tells a skipped row from a changed one with the same cursor value.
   * With `isConfirmed`, a second reading has shown that no row was skipped, so the cursor advances.
   */
  readonly shift?:
    | {
        readonly outdatedRows: readonly number[]
        readonly isConfirmed?: boolean
        readonly idField?: string | undefined
      }
    | undefined
}

export interface TableSchema {
  /** `SCHEMA.TABLE` if `schema` is set. */
  readonly name: string
  /** Set for a table outside the default schema, when all schemas are listed. */
  readonly schema?: string
  readonly comment?: string
  readonly columns: readonly (Column & { readonly isNullable: boolean; readonly comment?: string })[]
  readonly primaryKey: readonly string[]
  readonly foreignKeys: readonly {
    columns: readonly string[]
    table: string
    references: readonly string[]
  }[]
}

export interface Subscription {
  /** Names the consumer on the broker, which remembers its progress. */
  readonly group: string
  readonly signal: AbortSignal
  /** The message is acknowledged after this resolves. */
  handle(text: string): Promise<void>
}

/** `O` are the options, already validated against the connector's declaration. */
export interface Driver<O = never> {
  read?(options: O, context: ReadContext): Promise<ReadResult>
  write?(options: O, table: Table, context: WriteContext): Promise<void>
  /** Confirms a position to the source after every sink has committed. It may be repeated. */
  commit?(options: O, position: unknown, context: ConnectorContext): Promise<void>
  /** Takes the place of `read` in a run that continues with the rows that it has already read. */
  resume?(options: O, context: ConnectorContext): Promise<void>
  /** Frees what the source keeps for this task. */
  release?(options: O, context: ConnectorContext): Promise<void>
  /** Lists the tables. It gets only the connection options. */
  tables?(options: O, signal: AbortSignal): Promise<TableSchema[]>
  /** Delivers messages until the signal aborts. Rejects if the connection or the handler fails. */
  subscribe?(options: O, subscription: Subscription): Promise<void>
}

export interface Connector {
  readonly name: string
  readonly title: string
  /** The delivery guarantee of each supported direction. */
  readonly guarantees: { readonly read?: string; readonly write?: string }
  readonly options: Readonly<Record<string, OptionSpec>>
  /** Each run reads only what is new. */
  readonly isIncremental?: boolean
  /** Rejected messages do not fail a task unless it sets `rejectedMax`. */
  readonly isBroker?: boolean
  /** It uses no network, so a server allows it without a named connection. */
  readonly isLocal?: boolean
  load(): Promise<Driver>
}
