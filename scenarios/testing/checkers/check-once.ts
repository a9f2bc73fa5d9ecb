// C-ONCE: a message is handled at most once, by its recipient, and is never also a dead letter.
import { broken, kept } from './verdict.ts'
import type { Dead, Handled, History, Id, Sent } from '../history/history.ts'
import type { Verdict } from './verdict.ts'

/** Guarantee D1, first half. Does not apply to definitions with retries (`triesMax`). */
export function checkOnce(history: History): Verdict {
  const sent = new Map<Id, Sent>()
  const outcomes = new Map<Id, Handled | Dead>()
  for (const event of history) {
    if (event.type === 'sent') {
      if (sent.has(event.id)) return broken(`message ${event.id} was sent twice: its id is not unique`)
      sent.set(event.id, event)
    }
    if (event.type !== 'handled' && event.type !== 'dead') continue
    const before = outcomes.get(event.id)
    if (before !== undefined) return broken(`message ${event.id} was ${how(before)}, and then ${how(event)}`)
    outcomes.set(event.id, event)
    const verdict = checkRecipient(event, sent.get(event.id))
    if (verdict !== undefined) return verdict
  }
  return kept(outcomes.size, 'messages')
}

function checkRecipient(event: Handled | Dead, sent: Sent | undefined): Verdict | undefined {
  if (sent === undefined) return broken(`message ${event.id} was ${how(event)}, but never sent`)
  if (event.type === 'dead' || event.by === sent.to) return undefined
  return broken(`message ${event.id} was sent to "${sent.to}" and ${how(event)}`)
}

function how(outcome: Handled | Dead): string {
  return outcome.type === 'handled' ? `handled by "${outcome.by}"` : `a dead letter: ${outcome.reason}`
}
