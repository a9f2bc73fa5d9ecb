// Raft message types.
import { commandBytesMax } from './entry.ts'
import type { Entry, Proposal } from './entry.ts'

/** Size of a snapshot chunk. */
export const chunkBytesMax = 131_072
/** Entries or proposals in one message. */
export const entriesAtOnceMax = 4_096
/** Bytes of one message. */
export const messageBytesMax = 1_048_576

/** Batch size that leaves room for the header and one command of maximum size. */
export const batchBytesMax: number = messageBytesMax - commandBytesMax - 1_024

/** Header of leader messages, used to correlate responses. */
export interface FromLeader {
  readonly term: number
  /** Increases with each message in the term. */
  readonly round: number
  /** When it was sent, on the leader's clock. */
  readonly sentAt: number
  /** The receiver's latest `askedAt`. */
  readonly echo: number
  /** Whether the leader has a lease. */
  readonly hasLease: boolean
}

/** Header of responses; echoes `round` and `sentAt`. */
export interface ToLeader {
  readonly term: number
  readonly round: number
  readonly sentAt: number
  /** When it was sent, on the sender's own clock. */
  readonly askedAt: number
}

export interface VoteRequest {
  readonly type: 'ask-vote'
  readonly term: number
  /** A pre-vote, which changes no term. */
  readonly isPre: boolean
  /** The leader itself has asked for this election. */
  readonly isTransfer: boolean
  readonly lastIndex: number
  readonly lastTerm: number
}

export interface Vote {
  readonly type: 'vote'
  readonly term: number
  readonly isPre: boolean
  readonly isGranted: boolean
  /** The leader known to the voter, or 0. */
  readonly leader: number
}

export interface Append extends FromLeader {
  readonly type: 'append'
  readonly prevIndex: number
  readonly prevTerm: number
  readonly commit: number
  readonly entries: readonly Entry[]
}

export interface AppendResponse extends ToLeader {
  readonly type: 'appended'
  readonly isMatch: boolean
  /** On a match, the last durable matching index. Otherwise the last index that may match, with `hintTerm`. */
  readonly index: number
  readonly hintTerm: number
  /** Echoed from the request. */
  readonly prevIndex: number
  /** Whether the sender has durable storage. */
  readonly canVote: boolean
}

export interface Chunk extends FromLeader {
  readonly type: 'chunk'
  /** The snapshot's last index. */
  readonly index: number
  readonly lastTerm: number
  readonly size: number
  readonly crc: number
  readonly offset: number
  readonly data: Uint8Array
}

export interface ChunkResponse extends ToLeader {
  readonly type: 'chunked'
  readonly index: number
  readonly received: number
}

/** A learner's request for replication. */
export interface Follow {
  readonly type: 'follow'
  readonly term: number
  readonly askedAt: number
  readonly lastIndex: number
  readonly canVote: boolean
}

export interface LeaderRedirect {
  readonly type: 'leader-is'
  readonly term: number
  readonly leader: number
}

export interface Propose {
  readonly type: 'propose'
  readonly proposals: readonly Proposal[]
}

export const refusals = [
  'full',
  'change-under-way',
  'leader-too-new',
  'not-following',
  'behind',
  'not-durable',
  'last-voter',
  'voters-full',
  'already-so',
  'forbidden',
] as const
export type Refusal = (typeof refusals)[number]

export interface Refused {
  readonly type: 'refused'
  readonly counter: number
  readonly why: Refusal
}

export interface ReadIndexRequest {
  readonly type: 'ask-index'
  readonly id: number
}

export interface ReadIndexResponse {
  readonly type: 'index-is'
  readonly id: number
  readonly index: number
}

/** Leadership transfer (TimeoutNow). */
export interface TimeoutNow {
  readonly type: 'lead'
  readonly term: number
}

export type Message =
  | VoteRequest
  | Vote
  | Append
  | AppendResponse
  | Chunk
  | ChunkResponse
  | Follow
  | LeaderRedirect
  | Propose
  | Refused
  | ReadIndexRequest
  | ReadIndexResponse
  | TimeoutNow
