// The leader's replication state for one follower.
import type { Snapshot } from './snapshot.ts'

/** Bytes of entries in flight to one follower. */
export const inflightBytesMax = 4_194_304

/** A chunked snapshot transfer in progress. */
export interface SnapshotTransfer {
  readonly snapshot: Snapshot
  readonly bytes: Uint8Array
  readonly crc: number
  offset: number
  /** When the chunk at `offset` was last sent. */
  sentAt: number
}

export class Progress {
  readonly member: number
  /** The last index known to be durable on the follower. */
  match = 0
  /** The last round sent when `match` was raised. A follower that rejects a later round below it has lost entries. */
  matchRound = 0
  /** The next index to send; above `match + 1` while entries are in flight. */
  next: number
  /** Rule 20: send one message at a time until a matching index is found. */
  isProbing = true
  /** Whether a probe is in flight. */
  isPaused = false
  snapshotTransfer: SnapshotTransfer | undefined
  /** The last commit index sent. */
  commitSent = 0
  heardAt: number
  /** Rule 14: send time of the latest acknowledged message. */
  answeredAt: number = -Infinity
  answeredRound = 0
  /** The follower's latest timestamp, on its own clock. */
  askedAt = -1
  canVote = false
  heartbeatAt = 0

  constructor(member: number, next: number, now: number) {
    this.member = member
    this.next = next
    this.heardAt = now
  }

  /** Records a response. */
  answered(
    now: number,
    answer: { readonly round: number; readonly sentAt: number; readonly askedAt: number },
  ): void {
    this.heardAt = now
    if (answer.round <= this.answeredRound) return
    // Not the maximum: the follower's clock may reset on restart.
    this.askedAt = answer.askedAt
    this.answeredRound = answer.round
    this.answeredAt = Math.min(now, answer.sentAt)
  }

  /** The follower's log matches up to `index`. */
  matched(index: number): void {
    this.match = Math.max(this.match, index)
    this.next = Math.max(this.next, index + 1)
    this.isProbing = false
    this.isPaused = false
  }

  /** The follower rejected an append; probe again from `next`. */
  mismatched(next: number): void {
    this.next = Math.max(this.match + 1, next)
    this.isProbing = true
    this.isPaused = false
  }
}
