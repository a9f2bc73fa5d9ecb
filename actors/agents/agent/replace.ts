// Decides what an edited or regenerated message takes over from the turns that it replaces.
import { callsOf } from './context.ts'
import { invalid } from './input.ts'
import { fingerprint, turnsOf } from './state.ts'
import type { AgentState, Entry, StoredTask } from './state.ts'

/** The turn of this message and all later turns. There are none if the message never arrived. */
export function turnsFrom(state: AgentState, messageId: string): Entry[] {
  const turns = turnsOf(state)
  const index = turns.findIndex(({ task }) => (task.messageId ?? task.id) === messageId)
  // A digest that covers the turn must be written again, which needs all of the turns before it.
  const isTooOld =
    index < 0
      ? state.archivedPrompts?.has(fingerprint(messageId))
      : state.archive && state.archive.turns + index < (state.digest?.turns ?? 0)
  if (isTooOld)
    throw invalid(`the message "${messageId}" is too old to replace, or was removed`, 'Send a new message.')
  return index < 0 ? [] : turns.slice(index)
}

export function replacementOf(
  messageId: string,
  turns: readonly Entry[],
): Pick<StoredTask, 'messageId' | 'abandonedCalls'> {
  return { messageId, abandonedCalls: turns.flatMap(callsOf) }
}
