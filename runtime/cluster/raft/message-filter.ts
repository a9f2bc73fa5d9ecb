// Filters out Raft messages that are implausible or that the sender is not authorized to send.
import type { CouncilOptions } from '../council/council.ts'
import type { Message } from './message.ts'
import type { RaftState } from './raft-state.ts'

/** Largest accepted term jump: above any real election count, and guards against overflow at 2^53. */
export const termsAheadMax = 1_000_000

/** Message types that only voters and leaders send. */
const voterOnlyTypes: ReadonlySet<Message['type']> = new Set([
  'ask-vote',
  'vote',
  'append',
  'chunk',
  'refused',
  'index-is',
  'lead',
])

export interface GateDeps {
  readonly state: RaftState
  readonly couldVote: CouncilOptions['couldVote']
}

/**
 * Accepts a higher term from any voter. The local voter list may be stale, so a non-voter may claim leadership, but
 * only while there is no contact with a leader.
 */
export function isMessageAllowed(
  { state, couldVote }: GateDeps,
  from: number,
  message: Message,
  now: number,
): boolean {
  if (voterOnlyTypes.has(message.type) && couldVote?.(from) === false) return false
  if (!('term' in message) || message.term <= state.term) return true
  if (message.term > state.term + termsAheadMax) return false
  const { voters } = state.log
  if (voters.length === 0 || voters.includes(from)) return true
  switch (message.type) {
    case 'append':
    case 'chunk':
      return !state.hasRecentLeader(now)
    case 'vote':
    case 'appended':
    case 'chunked':
      return false
    default:
      return true
  }
}
