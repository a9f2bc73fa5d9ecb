// The operations that a journal in PostgreSQL needs for its own actors. Each is idempotent and may be retried.
import type { Append, JournalHead, JournalRecord } from '../../../../runtime/contracts/journal.ts'
import type { HeadRow } from './rows.ts'

export interface ClaimRequest {
  readonly id: string
  readonly epoch: number | undefined
  /** The claim fails if this member's lease has expired. */
  readonly member: number | undefined
}

/** A released claim of an actor without records, whose row is deleted. */
export interface UnusedClaim {
  readonly id: string
  readonly epoch: number
}

export interface BatchActor {
  /** The head after the batch. */
  readonly head: HeadRow
  readonly previousFirstSeq: number
  needsPruning: boolean
}

export interface BatchRecord extends Pick<Append, 'id' | 'seq' | 'kind' | 'atMs' | 'tags' | 'body'> {
  /** The actor's earlier records are deleted after this time. */
  readonly earlierKeptMs?: number
}

/** Each record belongs to one of the actors. */
export interface BatchRows {
  readonly actors: readonly BatchActor[]
  readonly records: readonly BatchRecord[]
}

export interface StoredBatch {
  /** Actors that have another owner. None of their records were stored. */
  readonly rejected: readonly string[]
  readonly stored: number
  readonly lastPosition: number
}

export interface ReplayRange {
  readonly id: string
  readonly fromSeq: number
  readonly toSeq: number
  readonly snapshotSeq: number
}

export interface JournalBackend {
  /** Returns the heads of the claims that succeeded. */
  claim(claims: readonly ClaimRequest[], unused: readonly UnusedClaim[]): Promise<readonly HeadRow[]>
  /** @param onRetry called when an attempt has failed and may or may not have committed */
  append(rows: BatchRows, onRetry: () => void): Promise<StoredBatch>
  /** Returns a page with the last record of each sequence number, which at `snapshotSeq` is the snapshot. */
  replay(range: ReplayRange): Promise<readonly JournalRecord[]>
  /** Returns the page that follows a record, in order of sequence number and position. */
  read(id: string, after: RecordCursor, countMax: number): Promise<readonly JournalRecord[]>
  find(id: string, tag: string): Promise<JournalRecord | undefined>
  head(id: string): Promise<JournalHead | undefined>
}

export type RecordCursor = Pick<JournalRecord, 'seq' | 'position'>
