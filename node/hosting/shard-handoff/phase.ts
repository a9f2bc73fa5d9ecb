// The phases of one shard's handoff; docs/internals/handoff.md explains them.
//
// pausing: no entity is activated, and the active ones pause between messages. Every handoff begins here.
// serving: some work was too long for the pause, or the new owner's index is behind, so the shard runs as before.
// closing: the entities stop, and the shard goes to its new owner. It never serves here again, because its records may
//          have been downgraded and its mailboxes sent on.
import { invariant } from '../../../runtime/base/invariant.ts'
import { handoffGraceMsMax, handoffRetryMs, indexWaitMs, pauseMsAfter, servingPerPause } from './timings.ts'

export interface Handoff {
  readonly shard: number
  readonly sinceMs: number
  readonly isReturning: boolean
  readonly phase: 'pausing' | 'serving' | 'closing'
  readonly nextAttemptMs: number
  /** From when a closing shard's entities are stopped if they cannot be passivated. */
  readonly stopMs: number
  /** Undefined once the shard no longer waits for the new owner's indexes. */
  readonly indexWaitEndsMs: number | undefined
}

/** `busy` and `quiet` are the results of a survey for long work. `close` skips the pause. */
export type HandoffEvent =
  | 'unindexed'
  | 'indexed'
  | 'busy'
  | 'quiet'
  | 'paused'
  | 'pause-failed'
  | 'busy-while-sick'
  | 'close'

export function newHandoff(shard: number, isReturning: boolean, nowMs: number): Handoff {
  const stopMs = nowMs + handoffGraceMsMax
  const indexWaitEndsMs = isReturning ? undefined : nowMs + indexWaitMs
  return {
    shard,
    isReturning,
    indexWaitEndsMs,
    phase: 'pausing',
    sinceMs: nowMs,
    nextAttemptMs: nowMs,
    stopMs,
  }
}

export function nextHandoff(handoff: Handoff, event: HandoffEvent, nowMs: number): Handoff {
  const { phase, sinceMs, nextAttemptMs } = handoff
  switch (event) {
    case 'unindexed':
      invariant(phase !== 'closing', 'A closing shard must never serve again')
      // The waits for the shard's work begin afterwards.
      return { ...handoff, phase: 'serving', sinceMs: nowMs, stopMs: nowMs + handoffGraceMsMax }
    case 'indexed':
      return { ...handoff, indexWaitEndsMs: undefined }
    case 'busy':
    case 'quiet':
      invariant(phase !== 'closing', 'A closing shard must never serve again')
      return { ...handoff, phase: event === 'busy' || nowMs < nextAttemptMs ? 'serving' : 'pausing' }
    case 'paused':
      invariant(phase === 'pausing', 'A shard has paused while it could activate entities')
      return { ...handoff, phase: 'closing', stopMs: nowMs + handoffRetryMs }
    case 'pause-failed': {
      invariant(phase === 'pausing', 'A pause has failed that never began')
      const servingMs = servingPerPause * pauseMsAfter(nowMs - sinceMs)
      return { ...handoff, phase: 'serving', nextAttemptMs: nowMs + servingMs }
    }
    case 'busy-while-sick':
      // An entity that was still loading can begin a step after its shard has closed.
      return { ...handoff, phase: phase === 'closing' ? phase : 'serving', stopMs: nowMs + handoffGraceMsMax }
    case 'close':
      return { ...handoff, phase: 'closing' }
  }
}
