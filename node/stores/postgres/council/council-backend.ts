// The operations that the council needs from the store. All are idempotent.
import type { Continuity } from '../continuity.ts'
import type { ObservedLease } from './lease-observer.ts'

export interface LogEntry {
  readonly index: number
  readonly id: string
  /** Empty for the entry that the reader has already applied. */
  readonly command: Uint8Array
}

export interface LogPage {
  readonly lastIndex: number
  readonly snapshotIndex: number
  readonly entries: readonly LogEntry[]
}

export interface SnapshotChunk {
  readonly bytes: Uint8Array
  readonly isLast: boolean
}

export interface HeartbeatResult {
  readonly isRenewed: boolean
  readonly lastIndex: number
  readonly others: readonly ObservedLease[]
}

/** Implemented with SQL on trusted nodes, and with requests to a trusted node on untrusted ones. */
export interface CouncilBackend {
  readonly leaseMs: number
  /** Whether there is a connection over which a request could succeed. */
  readonly isConnected: boolean
  /** Absent on untrusted nodes. */
  readonly continuity?: Continuity
  /** @returns the log index, which is the same for a repeated id */
  propose(id: string, command: Uint8Array): Promise<number>
  /** The page starts with the last applied entry, to detect a database that has lost commits. */
  readPage(applied: number): Promise<LogPage>
  /** @returns undefined if the snapshot at that index has been replaced */
  readSnapshot(index: number, offset: number): Promise<SnapshotChunk | undefined>
  /**
   * Renews a member's lease, unless it is 0, and reports the watched ones. An untrusted node watches no leases, and
   * cannot change the duration of its own.
   */
  heartbeat(member: number, watched: readonly number[], leaseMs: number): Promise<HeartbeatResult>
  /** Ends a lease that has not been renewed since it was observed. Absent on untrusted nodes. */
  expire?(lease: ObservedLease, removal: Uint8Array): Promise<void>
  close?(): void
}
