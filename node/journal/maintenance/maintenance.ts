// The journal's maintenance interface: sizes, verification, compaction and accepting loss.
import type { SyncTimes } from '../sync-timer.ts'
import type { Impairment } from '../write-health.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'

/** Maximum findings listed; further ones are only counted. */
export const findingsMax = 1_000

/**
 * `tail-cut` a torn tail was truncated · `hole` corrupt log bytes before valid records · `actor` an actor's records
 * are missing, unreadable or possibly incomplete · `index` the index was rebuilt or differs from the log ·
 * `compaction` a background compaction failed, leaving the log intact.
 */
export type FindingKind = 'tail-cut' | 'hole' | 'actor' | 'index' | 'compaction'

export interface JournalFinding {
  readonly kind: FindingKind
  /** Whether durable data is lost or unreadable. */
  readonly isDamage: boolean
  /** The file, below the journal's folder. */
  readonly file?: string | undefined
  /** Where in the file it begins, and how long it is, in bytes. */
  readonly offset?: number | undefined
  readonly bytes?: number | undefined
  /** Affected positions, end exclusive. */
  readonly positions?: readonly [from: number, to: number] | undefined
  /** The affected actor and its first missing or unreadable sequence number. */
  readonly id?: string | undefined
  readonly seq?: number | undefined
  /** One sentence without a full stop. */
  readonly text: string
}

export interface JournalSizes {
  readonly logBytes: number
  readonly segments: number
  /** Bytes after the checkpoint, which are replayed on open. */
  readonly tailBytes: number
  /** Estimated log bytes that compaction would free. Absent if unknown. */
  readonly droppableBytes?: number | undefined
  /** Absent without background compaction. */
  readonly compactions?: JournalCompactions | undefined
}

/** Counters since the process started. */
export interface JournalCompactions {
  readonly isRunning: boolean
  /** Successful runs, including manual ones. */
  readonly runs: number
  /** Failed background runs. */
  readonly failed: number
  readonly bytesFreed: number
}

export interface MaintenanceOptions {
  /** Progress in bytes; `done` never decreases, `all` may increase. */
  progress?(done: number, all: number): void
  /** Cancels with `command-cancelled`, leaving the journal intact. */
  readonly signal?: CancelSignal | undefined
  /** Makes a compaction rewrite the active segment and the index too, so that no file keeps a dropped record. */
  readonly erases?: boolean | undefined
}

export interface VerifyReport {
  readonly actors: number
  readonly records: number
  readonly bytes: number
  readonly segments: number
  /** At most `findingsMax`, and how many there were. */
  readonly findings: readonly JournalFinding[]
  readonly findingsCount: number
  /** How many of all findings are damage; 0 means that all is well. */
  readonly damaged: number
}

export interface CompactReport {
  readonly bytesBefore: number
  readonly bytesAfter: number
  readonly segmentsBefore: number
  readonly segmentsAfter: number
  readonly recordsDropped: number
}

export interface RepairReport {
  /** The files that were rewritten. */
  readonly repaired: readonly string[]
  /** The actors of whose records there is no good copy. */
  readonly actors: readonly string[]
}

export interface Scrubbing {
  /** Called after each attempt to repair. */
  onRepair?: (report: RepairReport) => void
  /** The files that have been rewritten since the journal was opened. @internal */
  repaired?(): readonly string[]
  /** How often a damaged index has been rebuilt since the journal was opened. @internal */
  rebuilds?(): number
  /** The files that are known to be damaged. */
  damaged(): string[]
  /** Reads the whole log and the index. `pace` is awaited with the number of bytes read. */
  check(pace?: (bytes: number) => unknown): Promise<void>
  repair(): Promise<RepairReport>
}

/** What a backup needs to cut the log between two groups of writes. */
export interface PausableLog {
  readonly tip: number
  readonly segments: readonly { readonly file: string; readonly bytes: number }[]
  pause(ms: number): Promise<() => void>
}

export interface JournalMaintenance {
  readonly scrubbing?: Scrubbing
  readonly log?: PausableLog
  /** The journal's folder, if it has one. */
  readonly folder?: string
  /** What was found at opening and since, at most `findingsMax`. */
  readonly findings: readonly JournalFinding[]
  sizes(): JournalSizes
  /** Why appends cannot succeed at present. Call it periodically: each call may start a test of the disk. */
  checkWrites?(): Impairment | undefined
  /** @internal */
  readonly syncTimes?: SyncTimes
  /** Reads everything that is kept and compares log and index. It rebuilds a damaged index. @throws {Fault} `command-cancelled` `journal-failed` `journal-closed` */
  verify(options: MaintenanceOptions): Promise<VerifyReport>
  /** Drops what is not needed any more. @throws {Fault} `command-cancelled` `journal-failed` `journal-full` `journal-closed` */
  compact(options: MaintenanceOptions): Promise<CompactReport>
  /**
   * Accepts the known damage, so that actors rejected with `journal-damaged` recover from their remaining records.
   * @throws {Fault} `journal-failed` `journal-closed`
   */
  acceptLoss(): Promise<void>
}
