// Extracts accepted, applied and abandoned reliable messages from a run log.
import { deliveryTriesDefault } from '../../../runtime/durable/reliable/delivery-receipt.ts'
import { exhaustedMessages } from '../checkers/check-poison.ts'
import type { AcceptedMessage, MessageId, DeliveryHistory } from './delivery-history.ts'
import type { DeliveriesLine, RunLog } from './run-log.ts'
import type { PoisonHistory } from '../checkers/check-poison.ts'

/** @param seen the final contents of each durable actor */
export function deliveryHistoryOf(
  seen: readonly Omit<DeliveriesLine, 'type'>[],
  poison: PoisonHistory,
): DeliveryHistory {
  const effects = seen.flatMap(({ by, taken }) => taken.map((id) => ({ id, by })))
  const done = new Set(effects.map(({ id }) => id))
  const givenUp = new Set(
    [...exhaustedMessages(poison, deliveryTriesDefault, false)].filter((id) => !done.has(id)),
  )
  const certain = exhaustedMessages(poison, deliveryTriesDefault, true)
  const stumbled = new Set(poison.flatMap((event) => (event.type === 'stumbled' ? [event.id] : [])))
  const accepted = seen.flatMap(({ by, sent }) => {
    const letters = sent.map(({ id, to }) => ({ id, from: by, to }))
    return [...Map.groupBy(letters, ({ to }) => to).values()].flatMap((queue) =>
      withoutTried(queue, {
        isOver: (id) => done.has(id) || givenUp.has(id),
        isTried: (id) => stumbled.has(id) && !done.has(id) && !certain.has(id),
      }),
    )
  })
  return { accepted, effects, givenUp: [...givenUp], isWhole: true }
}

/** Which letters have neither taken effect nor been given up. */
export function pendingDeliveries({ accepted, effects, givenUp }: DeliveryHistory): AcceptedMessage[] {
  const over = new Set([...effects.map(({ id }) => id), ...givenUp])
  return accepted.filter(({ id }) => !over.has(id))
}

/** Excludes a message awaiting a retry (up to 30 seconds) and those queued behind it. */
function withoutTried(
  queue: readonly AcceptedMessage[],
  of: { isOver(id: MessageId): boolean; isTried(id: MessageId): boolean },
): readonly AcceptedMessage[] {
  const last = queue.findLastIndex(({ id }) => of.isOver(id))
  const isUnderWay = queue.slice(Math.max(0, last), last + 2).some(({ id }) => of.isTried(id))
  return isUnderWay ? queue.slice(0, last + 1) : queue
}

/** Extracts the events that C-POISON needs. */
export function poisonOf(log: RunLog): PoisonHistory {
  return log.flatMap((line): PoisonHistory => {
    if (line.type === 'stumbled') return [{ ...line, node: line.node.split('.')[0] ?? '' }]
    if (line.type === 'quarantined') return [line]
    const isKept = line.type !== 'journal' || line.event.type !== 'answered' || line.event.how === 'safe'
    return isKept ? [] : [{ type: 'unwritten', node: line.node }]
  })
}
