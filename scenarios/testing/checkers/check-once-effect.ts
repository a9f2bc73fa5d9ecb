// C-ONCE-EFFECT: each accepted reliable message takes effect exactly once at its recipient, and no other message does.
import { broken, kept, missing } from './verdict.ts'
import { messagesById } from '../history/delivery-history.ts'
import type { MessageId, DeliveryHistory } from '../history/delivery-history.ts'
import type { Verdict } from './verdict.ts'

/** Guarantee D3. */
export function checkOnceEffect(history: DeliveryHistory): Verdict {
  const accepted = messagesById(history)
  if (accepted.size < history.accepted.length) return broken('two messages were accepted with one id')
  const done = new Set<MessageId>()
  for (const { id, by } of history.effects) {
    const message = accepted.get(id)
    if (message === undefined) return broken(`message ${id} took effect at "${by}", but was never accepted`)
    if (message.to !== by) return broken(`message ${id} was for "${message.to}" and took effect at "${by}"`)
    if (done.has(id)) return broken(`message ${id} took effect at "${by}" twice`)
    done.add(id)
  }
  for (const id of history.givenUp) {
    if (done.has(id)) return broken(`message ${id} took effect, and was given up`)
    done.add(id)
  }
  const lost = history.accepted.find(({ id }) => !done.has(id))
  if (lost !== undefined)
    return missing(history.isWhole, `message ${lost.id} from "${lost.from}" to "${lost.to}" took no effect`)
  return kept(done.size, 'reliable messages')
}
