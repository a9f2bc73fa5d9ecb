// The services that the replication components share.
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'
import type { CommandResult } from '../../../runtime/cluster/commands/result.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { MirroredJournal } from './mirrored-journal.ts'
import type { Ownership, OwnershipDeps } from './ownership.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'

export interface MirrorsDeps extends OwnershipDeps {
  readonly clock: Clock
  /** The local journal. */
  readonly journal: Journal
  /** The appends of this node's actors that have not ended. */
  readonly appends?: Pick<MirroredJournal, 'uncommitted' | 'settled'> | undefined
  /** Desired number of mirrors. */
  readonly count: number
  /** See `ClusterDeps`. */
  readonly isRestored?: boolean | undefined
  /** See `ClusterDeps`. */
  readonly restoredNodes?: readonly string[] | undefined
  /** See `ClusterDeps`. */
  readonly isFromBackup?: boolean | undefined
  /** The number of the council's voters. */
  voters?(): number
  /** Resolves after the command is applied locally. */
  propose(command: Command): Promise<CommandResult>
  /** Returns false under backpressure, and then calls `room` when writable. */
  send(member: number, bytes: Uint8Array, room: () => void): boolean
  /** A call rejects if the other node's membership ends. */
  readonly calls: PeerCalls
  /** Read barrier: calls back once all earlier commits are applied locally. */
  catchUp(run: () => void): void
  /** Durably saves the local records of an actor outside the journal. */
  setAside(id: string): Promise<void>
  /** Gives up this node's actors, and joins as a new member. */
  readonly rejoin?: ((why: Fault) => void) | undefined
  warn(message: string): void
}

export interface ReplicationContext extends MirrorsDeps {
  readonly ownership: Ownership
  isClosed(): boolean
}
