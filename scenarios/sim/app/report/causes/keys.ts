// Finds separate requests that share an idempotency key, so that the later one counted as a retry.
import { callText, hasLeft, messageKey, messageText, placeText, tookEffect } from '../recording.ts'
import type { Recording, Sent } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

export const keyFinders: readonly Finder[] = [sharedKeys]

function* sharedKeys({ sent, handled }: Recording, time: TimeText): Generator<Suspicion> {
  const handlings = new Map(handled.filter(tookEffect).map((one) => [one.sent, one]))
  const keyed = sent.filter(
    (one) =>
      one.key !== undefined &&
      !one.isFromTest &&
      (one.kind === 'call' || (one.kind === 'ask' && hasLeft(one))),
  )
  const tookPlace = (one: Sent): boolean => (one.kind === 'call' ? !one.isUndelivered : handlings.has(one))
  for (const equal of Map.groupBy(keyed, (one) => `${messageKey(one)} ${one.key}`).values()) {
    const first = equal.find(tookPlace)
    if (first === undefined) continue
    const isSeparate = (one: Sent): boolean =>
      one.work !== first.work ||
      (one.attempt === first.attempt && first.isAnswered && first.failure === undefined)
    const later = equal.filter((one) => one.order > first.order && one.isAnswered && isSeparate(one))
    for (const again of new Map(later.map((one) => [one.work, one])).values()) {
      if (again.kind === 'ask' && handlings.has(again)) continue
      const request =
        again.kind === 'call' ? `outside call ${callText(again)}` : `ask ${messageText(again)} to ${again.to}`
      yield {
        place: again.place,
        text: `the ${request} from ${again.from} at ${time(again.atMs)} counted as a retry, because ${first.from}${placeText(first.place)} had used its key '${again.key}' at ${time(first.atMs)}`,
        advice:
          'A repeated key gets the first reply and has no effect. Give separate requests separate keys.',
        actors: again.kind === 'call' ? [again.from, first.from] : [again.to],
        evidence: [handlings.get(first) ?? first, again],
        // An app may drop duplicates this way on purpose, such as a webhook that arrives twice.
        weight: again.work === first.work || again.step !== undefined ? 2.5 : 2,
      }
    }
  }
}
