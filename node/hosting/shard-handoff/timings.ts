// The times of a shard handoff. All follow from the first two.
import { invariant } from '../../../runtime/base/invariant.ts'
import { timeoutMsDefault } from '../../../runtime/protocol/ask-timeout.ts'
import { windDownMs } from '../../../runtime/handlers/running-work.ts'

/** How often a closing shard is checked for active entities. */
export const handoffRetryMs = 50
/** The longest pause, and how long a moving shard waits for tasks and streams on a node without a stop timeout. */
export const handoffGraceMsMax = 2_000

/** How long a stopping entity waits for its handler, and a paused one for the decision. Longer work counts as slow. */
export const handoffStopMsMax: number = handoffGraceMsMax / 2
/** How often a pause checks its handlers, held messages are reviewed, and a serving shard is surveyed. */
export const pollMs = {
  pause: handoffRetryMs / 10,
  hold: 2 * handoffRetryMs,
  survey: 4 * handoffRetryMs,
} as const
/** Held messages continue when no survey has come for this long, so an abandoned handoff needs no cleanup. */
export const holdLapseMs: number = timeoutMsDefault
/** A sick node serves slowly, so its shards wait no longer than this for tasks, whatever its stop timeout is. */
export const sickTaskWaitMs: number = 4 * handoffGraceMsMax
/** How long a shard waits for the query indexes of its new owner. The limit keeps a broken index from blocking a drain. */
export const indexWaitMs: number = 150 * handoffGraceMsMax
/** A stopping node waits for them for this share of the time that it has left. */
export const indexShareOfStop = 0.125
/** After a pause has failed, the shard serves for this many times as long. */
export const servingPerPause = 3

/** A pause is a sixteenth of the time waited, so that a shard whose handlers always overlap still moves. */
export function pauseMsAfter(waitedMs: number): number {
  return Math.min(handoffGraceMsMax, Math.max(2 * handoffGraceMsMax, waitedMs) / 16)
}

invariant(handoffGraceMsMax + handoffStopMsMax < timeoutMsDefault, 'An ask must outlast the longest pause')
invariant(handoffGraceMsMax + pollMs.survey < holdLapseMs, 'A hold must last from one survey to the next')
invariant(pauseMsAfter(0) + pollMs.survey < windDownMs, 'No step may start between the first surveys')
