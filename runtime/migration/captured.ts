// The serialized form of a migrating subtree.
import type { SharedObjects } from '../contracts/commit.ts'
import type { DeadReason } from '../messaging/dead-letters.ts'
import type { CapturedDurable, HandledMark } from '../durable/durable-context.ts'
import type { Exit } from '../protocol/exit.ts'
import type { FaultRecord } from '../faults/fault.ts'
import type { ChildSpec } from '../definitions/supervision.ts'
import type { CapturedTimer } from '../handlers/actor-timer.ts'

/** A message's origin: a timer key, an ask's reply address, or `unwanted` for an expired ask or cancelled timer. */
export type CapturedOrigin =
  | { readonly kind: 'tick'; readonly key: string }
  | { readonly kind: 'ask'; readonly data: unknown }
  | { readonly kind: 'unwanted' }

export interface CapturedMessage {
  readonly name: string
  readonly payload: unknown
  /** The sender's path. */
  readonly from: string | undefined
  readonly origin: CapturedOrigin | undefined
}

/** A `down` notification or a restart request. */
export type CapturedSignal =
  | { readonly type: 'down'; readonly path: string; readonly exit: Exit }
  | { readonly type: 'restart' }

/** One actor's message counters. */
export interface CapturedCounts {
  readonly accepted: number
  readonly handled: number
  readonly restarts: number
  readonly faults: number
  readonly goodBelow: number
  readonly failedBelow: number
  readonly dead: readonly (readonly [DeadReason, number])[]
  readonly refused: readonly (readonly [DeadReason, number])[]
}

/** Position and attempt count of a message awaiting retry. */
export interface CapturedFailing {
  readonly isStashed: boolean
  readonly index: number
  readonly tries: number
}

/** An actor between two messages. State and payloads are not copied or encoded. */
export interface CapturedCell {
  /** The parent's index; -1 for the root. */
  readonly parent: number
  /** A number denotes a generated name such as `counter$7` and is unique per node. */
  readonly key: string | number
  readonly definition: string
  readonly version: number
  readonly args: readonly unknown[]
  readonly spec: ChildSpec
  readonly behaviour: string
  /** False between incarnations. */
  readonly isAlive: boolean
  readonly isDown: boolean
  readonly isClosed: boolean
  readonly isSuspended: boolean
  readonly state: unknown
  /** Set for a running durable actor. */
  readonly durable: CapturedDurable | undefined
  /** A non-durable actor's deduplication marks for reliable messages. */
  readonly handled: readonly HandledMark[]
  readonly counts: CapturedCounts
  readonly mailbox: readonly CapturedMessage[]
  readonly stash: readonly CapturedMessage[]
  readonly failing: CapturedFailing | undefined
  readonly timers: readonly CapturedTimer[]
  readonly signals: readonly CapturedSignal[]
  /** Paths of the actors it watches. */
  readonly watches: readonly string[]
  /** Whether it has watchers outside the subtree. */
  readonly isWatched: boolean
  readonly lastFault: FaultRecord | undefined
  readonly exit: Exit | undefined
  /** Delay until its scheduled restart. */
  readonly startsInMs: number | undefined
  /** False if a restart group starts it. */
  readonly startsAlone: boolean
  /** Restart history of the actor and its children. */
  readonly supervision: unknown
}

/** A subtree flattened to bound nesting: parents before children, siblings in start order. */
export interface Captured {
  readonly path: string
  readonly cells: readonly CapturedCell[]
  /** Of the actors' states and arguments together. */
  readonly shared?: SharedObjects | undefined
}

/** The captured actors' paths, in capture order. */
export function capturedPaths({ path, cells }: Captured): string[] {
  const paths: string[] = []
  for (const { parent, key, definition } of cells) {
    const name = typeof key === 'string' ? key : `${definition}$${key.toString(36)}`
    paths.push(parent < 0 ? path : `${paths[parent]}/${name}`)
  }
  return paths
}
