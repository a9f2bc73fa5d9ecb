// Actor lifecycle events for the supervision checkers.
import type { Halted } from '../../../runtime/cell/diagnostics/event-log.ts'
import type { ExitCause } from '../../../runtime/protocol/exit.ts'
import type { ChildSpec, Directive, SupervisionSpec } from '../../../runtime/definitions/supervision.ts'

/** Unique within a history, even if a path is reused. The guardian is 0. */
export type ActorId = number

/** A new actor with its child and supervision specs. */
export interface Spawned {
  readonly type: 'spawned'
  readonly id: ActorId
  readonly parent: ActorId
  readonly path: string
  readonly child: ChildSpec
  readonly supervision: SupervisionSpec
  /** A pool may replace a worker after a backoff, once the worker's own budget is exhausted. */
  readonly isPoolWorker?: boolean
  readonly atMs: number
}

/** A failure that calls for a decision. */
export interface Failed {
  readonly type: 'failed'
  readonly id: ActorId
  readonly atMs: number
  /** The directive from the parent's rules. */
  readonly directive: Directive
  /** The actor was told to stop and must not restart. */
  readonly isLast: boolean
  /** The journal refused a write behind an output gate, which restarts the actor with a backoff. */
  readonly isRefusedWrite?: boolean
  /** Siblings that still wait for their first start, and so have nothing to halt. */
  readonly unstarted?: readonly ActorId[]
}

export type LifecycleEntry =
  | Spawned
  | { readonly type: 'started'; readonly id: ActorId; readonly atMs: number }
  | Failed
  | {
      readonly type: 'halted'
      readonly id: ActorId
      readonly atMs: number
      readonly by: Halted['by']
      readonly unstarted?: Failed['unstarted']
      readonly cause: ExitCause
    }
  | { readonly type: 'backoff'; readonly id: ActorId; readonly atMs: number; readonly attempt: number }
  | { readonly type: 'restarted'; readonly id: ActorId; readonly atMs: number }
  /** `code` identifies the fault that is escalated or that terminates a root. */
  | { readonly type: 'escalated'; readonly id: ActorId; readonly atMs: number; readonly code: string }
  | { readonly type: 'ended'; readonly id: ActorId; readonly atMs: number; readonly cause: ExitCause }

export type LifecycleHistory = readonly LifecycleEntry[]

/** The fault of a supervisor that has used up its budget. */
export const exhausted = 'restarts-exhausted'
