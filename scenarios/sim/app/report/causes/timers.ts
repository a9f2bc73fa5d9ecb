// Finds timers that were lost, skipped, replaced, or cancelled under a wrong key.
import { hasLeft, messageKey, messageText } from '../recording.ts'
import { typeOf } from './suspicion.ts'
import type { Handled, Recording, Sent } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

export const timerFinders: readonly Finder[] = [missedTimers, replacedTimers, idleCancels]

function* missedTimers({ sent, handled, end }: Recording, time: TimeText): Generator<Suspicion> {
  const changes = timerChangesOf(sent)
  const firings = Map.groupBy(
    handled.filter(({ isLost, sent: by }) => !isLost && by === undefined),
    messageKey,
  )
  for (const ofTimer of Map.groupBy(changes, ({ to, key }) => `${to} ${key}`).values())
    for (const [index, start] of ofTimer.entries()) {
      const { timer, to, name, place } = start
      if (timer === undefined) continue
      const next = ofTimer[index + 1]
      const own = (firings.get(messageKey(start)) ?? []).filter(
        ({ order }) => order > start.order && order < (next?.order ?? Infinity),
      )
      const last = own.at(-1)
      const dueMs = (last ?? start).atMs + timer.ms
      const graceMs = 2_000 + (start.kind === 'every' ? timer.ms : 0)
      const isDue = (start.kind === 'every' || last === undefined) && dueMs + graceMs < (next ?? end).atMs
      const suspicion = { place, actors: [to] }
      if (!timer.isDurable && isDue)
        yield {
          ...suspicion,
          text: `the timer ${start.text === '' ? `"${name}"` : messageText(start)} of ${to}, set at ${time(start.atMs)}, ${last === undefined ? 'never fired' : `did not fire after ${time(last.atMs)}`}`,
          advice: 'It ended when its actor moved, restarted or was passivated. Pass { durable: true }.',
          evidence: [...(start.parent ? [start.parent] : []), start, ...own.slice(-1)],
          loss: {
            atMs: dueMs,
            text: `${to} has lost the timer ${messageText(start)} (${place}), which is due now`,
          },
          weight: 2.5,
        }
      if (start.kind !== 'every' || !timer.isDurable || timer.catchesUp) continue
      for (const [at, firing] of own.entries()) {
        const before = own[at - 1]
        const gapMs = before === undefined ? firing.atMs - start.atMs : firing.wallMs - before.wallMs
        const skipped = Math.floor(gapMs / timer.ms) - 1
        if (skipped < 1) continue
        yield {
          ...suspicion,
          text: `the timer "${name}" of ${to} skipped ${skipped} of its occurrences before ${time(firing.atMs)}, so its handler${firing.place === undefined ? '' : ` (${firing.place})`} ran once for ${skipped + 1} periods`,
          advice: "Compute from the time that has passed, or pass catchUp: 'each'.",
          evidence: [before ?? start, firing],
          // A handler that has made up for them has made a larger change than usual.
          weight: own.some((other) => other !== firing && stepsOf(other) === stepsOf(firing)) ? 2.5 : 1,
        }
      }
    }
}

/** By how much a message has changed each number. */
function stepsOf({ changes }: Handled): string {
  return changes.map(({ before, after }) => Number(after) - Number(before)).join()
}

function timerChangesOf(sent: readonly Sent[]): Sent[] {
  return sent.filter((one) => ['after', 'every', 'cancel'].includes(one.kind) && hasLeft(one))
}

/** Setting the same message again only postpones it. Another message takes its place for good. */
function* replacedTimers({ sent, handled }: Recording, time: TimeText): Generator<Suspicion> {
  const firings = Map.groupBy(
    handled.filter((one) => one.sent === undefined),
    messageKey,
  )
  for (const ofTimer of Map.groupBy(timerChangesOf(sent), ({ to, key }) => `${to} ${key}`).values())
    for (const [index, next] of ofTimer.entries()) {
      const start = ofTimer[index - 1]
      if (start?.timer === undefined || next.timer === undefined || messageKey(start) === messageKey(next))
        continue
      const hasFired = firings
        .get(messageKey(start))
        ?.some(({ order }) => order > start.order && order < next.order)
      if (start.kind === 'after' && hasFired === true) continue
      yield {
        place: next.place,
        text: `the timer ${messageText(next)} of ${next.to} at ${time(next.atMs)} replaced ${messageText(start)}, which was still waiting, because both have the key "${next.key}"`,
        advice: "Give each timer its own { key }. Without one, the key is the message's name.",
        actors: [next.to],
        evidence: [start.parent ?? start, next.parent ?? next],
        weight: next.timer.hasOwnKey ? 1.5 : 3,
      }
    }
}

function keyOf({ to, key }: Sent): string {
  return `${typeOf(to)} ${key}`
}

function* idleCancels({ sent }: Recording, time: TimeText): Generator<Suspicion> {
  const changes = timerChangesOf(sent)
  const used = new Set(changes.filter(({ kind }) => kind !== 'cancel').map(keyOf))
  const withTimers = new Set(changes.filter(({ kind }) => kind !== 'cancel').map(({ to }) => to))
  for (const one of changes)
    if (one.kind === 'cancel' && withTimers.has(one.to) && !used.has(keyOf(one)))
      yield {
        place: one.place,
        text: `${one.to} cancelled "${one.key}" at ${time(one.atMs)}, but none of its timers has ever had that key`,
        advice: "Cancel a timer by its { key }, or by the message's name if it has none.",
        actors: [one.to],
        evidence: [one.parent ?? one],
        weight: 1.5,
      }
}
