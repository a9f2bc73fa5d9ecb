// Interface for durable storage of actor records; implemented in node/journal.
import type { Fault } from '../faults/fault.ts'

/** Maximum record body size, in bytes. A record or a snapshot is one atomic write. */
export const recordBytesMax = 16_777_216
/** Maximum tags per record. Each is an index entry. */
export const recordTagsMax = 16
/** Maximum records per `read` or `feed`. */
export const recordsAtOnceMax = 10_000

export function limitOf(countMax: number): number {
  return Math.max(0, Math.min(countMax, recordsAtOnceMax))
}

/**
 * A replica's sequence numbers equal the owner's modulo this span. A replica with unacknowledged, divergent records
 * restarts after the next multiple, so no mapping table is needed.
 */
export const numberingSpan = 100_000_000_000

/**
 * `commit`: a change. `whole`: the full state, replacing earlier records. `snapshot`: an optional summary up to its
 * sequence number. `end`: a tombstone for all earlier records.
 */
export type RecordKind = 'commit' | 'whole' | 'snapshot' | 'end'

export interface Append {
  /** The actor's path. */
  readonly id: string
  /** The owner's epoch; rejected if below the latest claim. */
  readonly epoch: number
  /** The previous sequence number plus one. A snapshot uses that of the last record it covers, which may be older. */
  readonly seq: number
  readonly kind: RecordKind
  /** Milliseconds since 1970. */
  readonly atMs: number
  /** Read until `append` returns, never after. */
  readonly body: Uint8Array
  /** Tags for projection filters. */
  readonly tags: readonly string[]
  /** Records before this number are not needed any more and may be dropped. */
  readonly keepFrom?: number | undefined
  /** Unix time at which to reactivate the actor: 0 for now, Infinity for never, undefined for no change. */
  readonly wakeMs?: number | undefined
  /**
   * For a replicated record, the remote owner's epoch (see `follow`). `epoch` is then the record's own and may be
   * lower, and an `end` may skip sequence numbers.
   */
  readonly owner?: number | undefined
}

export interface JournalRecord {
  /** Journal-wide position: increasing, with gaps where records were deleted. */
  readonly position: number
  readonly id: string
  readonly seq: number
  readonly epoch: number
  readonly kind: RecordKind
  readonly atMs: number
  readonly tags: readonly string[]
  readonly body: Uint8Array
  /** Whether it was replicated from another node. Not set by `read` or `recover`. */
  readonly isCopy?: boolean | undefined
}

export interface RecentRecord extends Pick<JournalRecord, 'position' | 'id' | 'seq' | 'kind'> {
  /** Null if it is large. */
  readonly body: Uint8Array | null
}

/** Write ownership of an actor's records. */
export interface Claim {
  readonly epoch: number
  /** Number of the last record; 0 if there is none. */
  readonly seq: number
}

/** Metadata about an actor's records. */
export interface JournalHead {
  readonly id: string
  /** Number of the first record that is kept, and of the last. */
  readonly firstSeq: number
  readonly seq: number
  readonly epoch: number
  /** When the last one was appended. */
  readonly atMs: number
  /** Number of the newest snapshot or whole record; 0 if there is none. */
  readonly snapshotSeq: number
  readonly isEnded: boolean
  /** The last stored wake time; Infinity for never. */
  readonly wakeMs: number
}

export interface WritePermit {
  /** Undefined if there is no wait. Never rejects. */
  readonly granted: Promise<void> | undefined
  /** Call once, when the records have completed. */
  end(): void
}

/** When an actor must be active, as Unix time. */
export interface WakeTime {
  readonly id: string
  readonly wakeMs: number
}

/** Earliest first, then by id. */
export function compareWakeTimes(a: WakeTime, b: WakeTime): number {
  return a.wakeMs - b.wakeMs || Number(a.id > b.id) - Number(a.id < b.id)
}

/** Delays the deletion that the new state of an entity without events asks for. */
export interface PastStatePolicy {
  /** How long a state is kept after it has been replaced. */
  readonly keepMs: number
  covers(id: string): boolean
}

export interface Journal {
  /**
   * Claims an actor's records and reads the newest snapshot or `whole` record, then the later commits in order.
   * Includes all earlier appends.
   * @param epoch must exceed all previous epochs; assigned if undefined
   * @param take receives batches; throwing aborts the read
   * @throws {Fault} `journal-damaged` records are corrupt · `journal-fenced` the epoch is not higher
   * @throws {Fault} `journal-failed` `journal-closed`
   */
  recover(
    id: string,
    epoch: number | undefined,
    take: (records: readonly JournalRecord[]) => void,
  ): Promise<Claim>

  /**
   * Claims an actor if it is certain without a lookup that it has neither records nor a claim. Omitted by a journal to
   * which other nodes append. @internal
   */
  claimUnused?(id: string): Claim | undefined

  /**
   * Makes an actor's records a replica of another node's, fencing any local owner.
   * @param epoch the remote owner's; at least as high as any before
   * @returns the last local sequence number, or 0
   * @throws {Fault} `journal-fenced` claimed at a higher epoch · `journal-damaged` the replica must be rebuilt
   * @throws {Fault} `journal-failed` `journal-closed`
   */
  follow(id: string, epoch: number): Promise<number>

  /**
   * Appends a record. `done` is called once, asynchronously and in call order per actor; no fault means durable.
   * After a fault with a known outcome nothing was stored. After an unknown one the claim rejects appends, and only
   * `recover` shows the result.
   * Faults: `journal-fenced` another owner · `journal-conflict` wrong sequence number · `record-too-large`
   * `journal-full` `journal-busy` nothing stored · `journal-failed` `journal-closed`
   * @param written called at most once, before `done`, when only the sync remains; a later failure has an unknown
   * outcome
   */
  append(append: Append, done: (fault: Fault | undefined) => void, written?: () => void): void

  /**
   * Waits for these actors' appends in flight, and returns whether all succeeded. Implemented by journals whose
   * records can be read before they are acknowledged.
   */
  settled?(ids: readonly string[]): Promise<boolean>

  /**
   * Removes from the files or tables what the tombstones of these actors have made obsolete. Omitted by a journal that
   * does so at once.
   * @throws {Fault} `erase-incomplete` a damaged file could not be rewritten · `journal-closed` `disk-failed`
   */
  purge?(ids: readonly string[]): Promise<void>

  /** Applies to later appends. Omitted by a journal that cannot keep replaced states. */
  keepPastStates?(policy: PastStatePolicy): void

  /** Releases a claim; its epoch can no longer append. */
  release(id: string, epoch: number): void

  /** Reads an actor's records in sequence order. A snapshot follows the commit it covers. */
  read(id: string, fromSeq: number, countMax: number): Promise<readonly JournalRecord[]>

  /**
   * Finds an actor's newest retained record with a tag, without scanning its records. PostgreSQL indexes only the
   * streams of idempotency keys.
   * @throws {Fault} `journal-damaged` the record is unreadable · `journal-closed`
   */
  find(id: string, tag: string): Promise<JournalRecord | undefined>

  /**
   * Reads all actors' records in position order, optionally filtered by tag. Continue from `next`, which follows
   * the last scanned record.
   * @param from positions from this on, 1 for all
   */
  feed(from: number, options: FeedOptions): Promise<FeedPage>

  /** The position after the last durable record. */
  readonly tip: number
  /** Whether all nodes of the cluster read and write the same records. */
  readonly isShared?: boolean
  /** On a shared journal, where `tip` lags, advances it past every record that any node has acknowledged. */
  refreshTip?(): Promise<void>
  /** A position after all records whose IDs begin with `type/`. It is exact for those appended since the first call. */
  endOf?(type: string): number
  /** A type's durable records from a position on, if they are still in memory. The first call starts keeping them. */
  recent?(type: string, from: number): readonly RecentRecord[] | undefined
  /**
   * Like `recent`, for the type's index, which reads each range once and needs no bodies. After the first call, far more
   * records are kept until a call has passed them. @internal
   */
  takeRecent?(type: string, from: number, to: number): readonly RecentRecord[] | undefined
  /**
   * Whether durable records may be missing, through corruption or through tail damage that looks like a torn write.
   * Omitted if unknown.
   */
  readonly mayLack?: boolean
  /** Whether a torn tail is the only reason for `mayLack`. @internal */
  readonly isOnlyTorn?: boolean
  /** Set while any actor may have lost its newest records, so that recovery fails with `journal-damaged`. */
  readonly damage?: JournalDamage | undefined
  /** Subscribes to batched advances of `tip`. Returns an unsubscribe function. */
  onTip(listener: () => void): () => void
  /** Subscribes to the ends of this node's own appends, whatever their outcome. A durable record can be read by then. */
  onOwnAppend(listener: (id: string) => void): () => void
  /** On a shared journal: like `onTip`, but seldom called for records that cannot change this node's `wakes`. */
  onWakes?(listener: () => void): () => void
  /** On a shared journal: the actors of these types with records in a range of positions, without reading the records. */
  changedIds?(from: number, to: number, types: readonly string[]): Promise<readonly string[]>
  /** On a shared journal, where each read is a statement: the actor's last record, if it has one. */
  last?(id: string): Promise<JournalRecord | undefined>

  /** Undefined if the actor has no records. */
  head(id: string): Promise<JournalHead | undefined>

  /** Undefined unless so much waits for the index that large appends should wait. Never rejects. @internal */
  whenIndexed?(): Promise<void> | undefined

  /** In a worker: takes a part of the budget for large records from the main thread. @internal */
  permit?(bytes: number): WritePermit

  /** Lists heads in id order, starting after `after`. */
  heads(after: string | undefined, countMax: number): Promise<readonly JournalHead[]>

  /**
   * Actors due for activation by `untilMs`, ordered by `compareWakeTimes`, starting after `after`.
   * @param ofAllNodes a shared journal otherwise lists only the shards of this node
   */
  wakes(
    untilMs: number,
    countMax: number,
    after?: WakeTime,
    ofAllNodes?: boolean,
  ): Promise<readonly WakeTime[]>

  /** Flushes pending appends and rejects further calls. */
  close(): Promise<void>
}

export interface FeedOptions {
  readonly countMax: number
  /** Matches records with any of these tags; undefined matches all. */
  readonly tags?: readonly string[] | undefined
}

export interface FeedPage {
  readonly records: readonly JournalRecord[]
  readonly next: number
  /** Set if a feed without tags has skipped a damaged part of the log. */
  readonly hasHoles?: boolean
}

/** A corrupt part of a journal whose records cannot be attributed to actors. */
export interface JournalDamage {
  /** The file and offset. */
  readonly where: string
  /** Unblocks actors without a gap in their records. Call only once this journal no longer counts as a replica. */
  dismiss(): Promise<void>
}
