// The interface for copying journal records to a move's target. Durable actors cannot move without it.
import type { ReplicaVersion } from '../mirrors/resume-point.ts'

export interface JournalTransfer {
  /**
   * Makes all current records of a root and its past and present descendants durable on a member. Called before the
   * pause for the bulk, and during it for the remainder; the second call must be fast.
   * @throws {Fault} if the transfer fails or stalls, which aborts the move
   */
  bring(rootPath: string, member: number): Promise<void>
  /** Reports how recent the local records of the given roots are. */
  traces(rootPaths: readonly string[]): Promise<readonly ReplicaVersion[]>
  /** Sends the local records of roots or shards to their owner. @throws {Fault} if the transfer fails */
  bequeath(keys: readonly string[], member: number): Promise<void>
}

/** With a shared journal every node reads the same records, so a move copies none. */
export const sharedJournalTransfer: JournalTransfer = {
  bring: async () => {},
  traces: async () => [],
  bequeath: async () => {},
}
