// The messages and records of a transaction: locks in path order, then a two-phase commit that the first entity decides.
import { Fault } from '../faults/fault.ts'
import type { VolatileEffect } from './volatile-effect.ts'
import type { Metadata } from './call-message.ts'
import type { OnceMessage } from './system-messages.ts'

/** Entities in one transaction. */
export const participantsMax = 100
/** How long a transaction may take to get its locks and run its body. */
export const transactionMsMax = 5_000

/** Waits in the mailbox like any message. */
export const lockName = '$lock'
/** What an entity is busy with while it is locked. */
export const lockedName = '$locked'
/** Passes the mailbox of a locked entity. */
export const stepName = '$transaction'

export interface LockRequest {
  readonly id: string
  /** The path of the first entity. */
  readonly decider: string
  /** Who runs the transaction, for `why`. */
  readonly holder: string
  readonly metadata?: Metadata | undefined
  /** The idempotency key. An entity that knows it replies `{ result }` and stays unlocked. */
  readonly once?: OnceMessage | undefined
  /** The digest of the option `input`, which is stored beside the result. */
  readonly input?: string | undefined
}

export type Step =
  | { readonly type: 'ask'; readonly isExternal?: boolean; readonly name: string; readonly payload: unknown }
  /** Turns a lock that has not been used into a reservation, until it is requested again. */
  | { readonly type: 'reserve' }
  /** Replies whether the entity has a change, and so waits for the decision. */
  | { readonly type: 'prepare'; readonly result?: unknown }
  | { readonly type: 'decide'; readonly result: unknown; readonly prepared: readonly string[] }
  /** Replies once the change is durable. */
  | { readonly type: 'commit' }
  /** With a `refusal`, the decider stores it under the key. */
  | { readonly type: 'abort'; readonly refusal?: Fault }
  /** Asks the decider, which replies with a `Verdict`. */
  | { readonly type: 'verdict' }
  /** Tells the decider that all have committed. */
  | { readonly type: 'finish' }
  /** Replies once the transactions that this entity has decided no longer need its records. */
  | { readonly type: 'flush' }

/** What an entity replies to a lock request whose key it knows. */
export interface StoredResult {
  readonly result: unknown
  readonly input?: string
}

export type StepMessage = Step & { readonly id: string }
/** The last two say that the entity still has the lock, with or without a running handler. */
export type Verdict = 'commit' | 'abort' | 'running' | 'pending'

/** Both records are durable timers, which outlast snapshots and moves, and wake their entity. */
export const preparedTimer = '$transaction prepared 1'
/** Its payload is a `Decision`. */
export const decidedTimer = '$transaction decided 1'

export interface Prepared extends Pick<LockRequest, 'id' | 'decider' | 'holder' | 'metadata'> {
  /** The encoded commit, whose messages have no numbers yet. */
  readonly body: Uint8Array
  readonly forgets: boolean
  readonly effects?: readonly VolatileEffect[]
}

export interface Decision {
  readonly id: string
  readonly prepared: readonly string[]
}

export function transactionInvalid(problem: string, hint: string): Fault {
  return new Fault('transaction-invalid', `Cannot run the transaction: ${problem}`, { hint })
}

/** @param isTransient whether the same transaction may succeed later */
export function transactionAborted(cause: string, isTransient = true, details?: Fault['details']): Fault {
  return new Fault('transaction-aborted', `The transaction changed nothing: ${cause}`, {
    hint: isTransient
      ? 'Repeat it, or pass retry: true.'
      : 'Do slow work before the transaction, or in a workflow.',
    details: { ...details, isTransient },
  })
}
