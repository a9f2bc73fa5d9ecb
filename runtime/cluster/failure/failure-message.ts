// Messages between failure monitors, sent on the link's signal lane.
import type { MemberNumber, Suspicion } from './suspicion.ts'

/** Sent to each member every `beatEveryMs`. */
export interface Heartbeat {
  readonly type: 'beat'
  /** The sender's member number, which also identifies its incarnation. */
  readonly member: MemberNumber
  /** Rises by one with each round of heartbeats. */
  readonly sequence: number
  /** The view that the sender has applied. */
  readonly view: number
  /** The longest stall of the sender's event loop lately. */
  readonly lagMs: number
  /** Whether the sender holds a lease. An isolated member suspects all others. */
  readonly isActing: boolean
  /** Sequence of the last heartbeat from the receiver, or 0. */
  readonly heard: number
  readonly heardMs: number
  /** The sender's suspicions. */
  readonly opinions: readonly Suspicion[]
}

/** The leader acknowledges a heartbeat: it was received while a quorum followed the leader. */
export interface Grant {
  readonly type: 'grant'
  readonly sequence: number
}

/** Indirect probe: the receiver pings `subject` and replies `alive` if it responds. */
export interface Probe {
  readonly type: 'probe'
  readonly subject: MemberNumber
  readonly nonce: number
}

export interface Ping {
  readonly type: 'ping'
  readonly nonce: number
}

export interface Pong {
  readonly type: 'pong'
  readonly nonce: number
}

/** The subject of a probe responded. */
export interface Alive {
  readonly type: 'alive'
  readonly subject: MemberNumber
  readonly nonce: number
}

export type FailureMessage = Heartbeat | Grant | Probe | Ping | Pong | Alive
