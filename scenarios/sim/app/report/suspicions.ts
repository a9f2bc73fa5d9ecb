// Ranks the possible causes of a failed seed.
import { conversionFinders } from './causes/conversions.ts'
import { halfDoneFinders } from './causes/half-done.ts'
import { keyFinders } from './causes/keys.ts'
import { runFinders } from './causes/runs.ts'
import { handlerFinders } from './causes/handlers.ts'
import { lossFinders } from './causes/losses.ts'
import { messageFinders } from './causes/messages.ts'
import { stepFinders } from './causes/steps.ts'
import { typeOf } from './causes/suspicion.ts'
import { timerFinders } from './causes/timers.ts'
import { carries, mentions } from './focus.ts'
import type { Suspicion, TimeText } from './causes/suspicion.ts'
import type { Focus } from './focus.ts'
import type { Recording } from './recording.ts'

const finders = [
  messageFinders,
  timerFinders,
  lossFinders,
  runFinders,
  stepFinders,
  handlerFinders,
  halfDoneFinders,
  keyFinders,
  conversionFinders,
].flat()

/** Added to the weight of a cause, by how closely the failure concerns it. */
const bonus = { named: 2.25, subject: 1.75, concerned: 1.25, sameType: 1, amount: 0.25 }

/** The likeliest first. Of those with one kind and place, only the one that fits the failure best is listed. */
export function suspicionsOf(recording: Recording, focus: Focus, time: TimeText): Suspicion[] {
  const types = new Set(Array.from(focus.actors, typeOf))
  const bonusOf = ({ actors, text, evidence }: Suspicion): number => {
    if (mentions(focus, text) || evidence.some((one) => 'payload' in one && carries(focus, one)))
      return bonus.named
    if (actors.some((one) => focus.subjects.has(one))) return bonus.subject
    if (actors.some((one) => focus.actors.has(one))) return bonus.concerned
    return actors.some((one) => types.has(typeOf(one))) ? bonus.sameType : 0
  }
  const all = finders
    .flatMap((find) => find(recording, time).toArray())
    .map((one) => ({ one, rank: one.weight + bonusOf(one) }))
    .filter(({ rank }) => rank >= 1)
    .map(({ one, rank }) => ({ one, rank: rank + bonus.amount * shareOf(one, focus) }))
    .toSorted((a, b) => b.rank - a.rank)
    .map(({ one }) => one)
  const distinct: Suspicion[] = []
  for (const [first, ...rest] of Map.groupBy(all, ({ place, advice }) => `${place} ${advice}`).values()) {
    const more = rest.length === 0 ? '' : ` (and ${rest.length} more like it)`
    if (first !== undefined) distinct.push({ ...first, text: first.text + more })
  }
  return distinct
}

/** How much of the difference between an assertion's numbers one number of its messages explains, from 0 to 1. */
function shareOf({ evidence }: Suspicion, { excess }: Focus): number {
  if (excess === undefined) return 0
  const amount = Math.abs(excess)
  const numbers = evidence.flatMap((one) => [
    ...('payload' in one ? (one.text.match(/\b\d+(\.\d+)?/g) ?? []).map(Number) : []),
    ...('changes' in one
      ? one.changes.map(({ before, after }) => Math.abs(Number(after) - Number(before)))
      : []),
  ])
  return numbers.reduce((most, one) => (one <= amount ? Math.max(most, one / amount) : most), 0)
}
