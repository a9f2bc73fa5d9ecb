// Finds handlers that threw, lost their state, or depend on something outside it.
import { changesText } from '../fields.ts'
import { messageKey, messageText, tookEffect } from '../recording.ts'
import type { Handled, Recording } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

export const handlerFinders: readonly Finder[] = [unrepeatableHandlers, lostStates, thrownErrors]

/** A message whose change was lost is handled again on the same state, and should then make the same change. */
function* unrepeatableHandlers({ handled }: Recording, time: TimeText): Generator<Suspicion> {
  for (const equal of Map.groupBy(handled, (one) => `${messageKey(one)} ${one.stateBefore}`).values()) {
    const lost = equal.find(({ isLost }) => isLost)
    const again = lost && equal.find(({ order, outcome }) => order > lost.order && outcome !== 'running')
    if (lost === undefined || again === undefined || again.changes.length > 0) continue
    yield {
      place: lost.place,
      text: `${messageText(lost)} changed ${lost.to} at ${time(lost.atMs)}, which a failure undid. Repeated on the same state at ${time(again.atMs)}, it changed nothing`,
      advice: "The handler depends on something outside its state, such as a module's variable.",
      actors: [lost.to],
      evidence: [lost, again],
      weight: 3,
    }
  }
}

function* lostStates({ handled }: Recording, time: TimeText): Generator<Suspicion> {
  const volatile = handled.filter(({ actor }) => actor === 'volatile')
  for (const own of Map.groupBy(volatile, ({ to }) => to).values())
    for (const [index, next] of own.entries()) {
      const last = own[index - 1]
      if (last === undefined || last.incarnation === next.incarnation || last.stateAfter === next.stateBefore)
        continue
      const change = own.slice(0, index).findLast(tookEffect)
      if (change === undefined) continue
      yield {
        place: change.place,
        text: `${next.to} lost its state between ${time(last.atMs)} and ${time(next.atMs)}, such as ${changesText(change.changes, 1)}`,
        advice:
          'A plain actor starts afresh after a restart or failover. Use defineEntity for state that must last.',
        actors: [next.to],
        evidence: [change, next],
        weight: 1.5,
      }
    }
}

function* thrownErrors({ handled }: Recording, time: TimeText): Generator<Suspicion> {
  for (const one of handled) {
    if (one.actor === 'built-in' || (one.outcome !== 'threw' && one.thrown !== 'misuse')) continue
    const effect = one.actor === 'entity' ? 'The message was undone.' : 'The actor has restarted.'
    yield {
      place: one.place,
      text: `${messageText(one)} threw in ${one.to} at ${time(one.atMs)}: ${one.reply}`,
      advice:
        one.thrown === 'misuse'
          ? 'A call of this handler was refused, and no outage was the reason.'
          : effect,
      actors: [one.to],
      evidence: [one],
      weight: weightOfThrow(one),
    }
  }
}

function weightOfThrow({ thrown, actor, sent }: Handled): number {
  if (thrown === 'bug' || thrown === 'misuse') return 3
  // The app refuses a request this way too, and its sender learns of it.
  if (thrown === 'deliberate' && sent?.kind === 'ask') return 0.5
  // Any other actor may crash on purpose, so that its supervisor restarts it.
  return actor === 'entity' ? 2 : 0
}
