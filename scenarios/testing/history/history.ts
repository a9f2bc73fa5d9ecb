// The chronological message, ask and watch events that checkers take as input.
import type { ExitCause } from '../../../runtime/protocol/exit.ts'
import type { Account } from '../../../runtime/cell/diagnostics/accounting.ts'

/** Unique per message, ask or watch within a history. */
export type Id = string | number

/** A `tell`, `ask` or `offer`. `seq` increases per sender and receiver. */
export interface Sent {
  readonly type: 'sent'
  readonly id: Id
  readonly from: string
  readonly to: string
  readonly seq: number
  /** A timer message, sent only if its actor is still alive when it fires. */
  readonly isTimer?: boolean
}

/** A handler started; repeated after each unstash or retry. */
export interface Received {
  readonly type: 'received'
  readonly id: Id
  readonly by: string
}

/** The handler completed without stashing the message. */
export interface Handled {
  readonly type: 'handled'
  readonly id: Id
  readonly by: string
}

/** It became a dead letter. */
export interface Dead {
  readonly type: 'dead'
  readonly id: Id
  readonly reason: string
}

/** An ask started. */
export interface Asked {
  readonly type: 'asked'
  readonly id: Id
  readonly atMs: number
  readonly timeoutMs: number
}

/** An ask ended; `refused` is a fault that says that the message was not handled. */
export interface Answered {
  readonly type: 'answered'
  readonly id: Id
  readonly atMs: number
  readonly how: 'reply' | 'fault' | 'refused' | 'expired'
  /** The id that the reply carried. */
  readonly echo?: Id
}

/** An actor was spawned at a path. */
export interface Spawned {
  readonly type: 'spawned'
  readonly path: string
}

/** A new incarnation started, cancelling the previous one's watches. */
export interface Began {
  readonly type: 'began'
  readonly path: string
}

/** The actor terminated permanently. */
export interface Ended {
  readonly type: 'ended'
  readonly path: string
  readonly cause: ExitCause
}

/** A watch began. */
export interface Watched {
  readonly type: 'watched'
  readonly watch: Id
  readonly watcher: string
  readonly target: string
}

/** A watch was cancelled. */
export interface Unwatched {
  readonly type: 'unwatched'
  readonly watch: Id
}

/** A watcher was notified. */
export interface Down {
  readonly type: 'down'
  readonly watch: Id
  readonly cause: ExitCause
}

/** The message counters of an actor, or of the node if the path is empty. */
export interface CounterSnapshot {
  readonly type: 'books'
  readonly path: string
  readonly account: Account
}

/** A process, thread or member was lost, possibly with messages in flight. */
export interface Lost {
  readonly type: 'lost'
}

/** Nothing was in flight. As the last event, it marks the history as complete. */
export interface Quiet {
  readonly type: 'quiet'
  readonly atMs: number
}

export type HistoryEvent =
  | Sent
  | Received
  | Handled
  | Dead
  | Asked
  | Answered
  | Spawned
  | Began
  | Ended
  | Watched
  | Unwatched
  | Down
  | CounterSnapshot
  | Lost
  | Quiet

export type History = readonly HistoryEvent[]

/** In a complete history, missing events are lost rather than late. */
export function isComplete(history: History): boolean {
  return history.at(-1)?.type === 'quiet'
}
