// C-QUEUE: reliable messages of one sender take effect at one receiver in the order in which they were accepted, without a gap.
import { broken, kept } from './verdict.ts'
import { messagesById } from '../history/delivery-history.ts'
import type { AcceptedMessage, DeliveryHistory } from '../history/delivery-history.ts'
import type { Verdict } from './verdict.ts'

/** Guarantee O1 of reliable messages. Those that were given up are left out. */
export function checkQueue(history: DeliveryHistory): Verdict {
  const accepted = messagesById(history)
  const givenUp = new Set(history.givenUp)
  const queues = Map.groupBy(
    history.accepted.filter(({ id }) => !givenUp.has(id)),
    pairOf,
  )
  for (const { id, by } of history.effects) {
    const letter = accepted.get(id)
    if (letter === undefined || letter.to !== by)
      return broken(`message ${id} took effect at "${by}" unasked`)
    const first = queues.get(pairOf(letter))?.shift()
    if (first === undefined || first.id !== id)
      return broken(`"${by}" took ${id} from "${letter.from}", and ${first?.id ?? 'nothing'} was next`)
  }
  return kept(history.effects.length, 'effects')
}

function pairOf({ from, to }: AcceptedMessage): string {
  return JSON.stringify([from, to])
}
