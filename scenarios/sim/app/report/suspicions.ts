// Ranks the possible causes that concern a failure.
import { conversionFinders } from './causes/conversions.ts'
import { halfDoneFinders } from './causes/half-done.ts'
import { keyFinders } from './causes/keys.ts'
import { runFinders } from './causes/runs.ts'
import { handlerFinders } from './causes/handlers.ts'
import { lossFinders } from './causes/losses.ts'
import { messageFinders } from './causes/messages.ts'
import { stepFinders } from './causes/steps.ts'
import { timerFinders } from './causes/timers.ts'
import { relevanceIn } from './relevance.ts'
import type { Suspicion, TimeText } from './causes/suspicion.ts'
import type { Focus } from './focus.ts'
import type { Relevance } from './relevance.ts'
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
const bonus = { named: 2.25, subject: 1.75, upstream: 1.25, unknown: 0, amount: 0.25 }

export interface Ranked extends Suspicion {
  readonly relevance: Relevance
}

/** The likeliest first. Of those with one kind and place, only the one that fits the failure best is listed. */
export function suspicionsOf(recording: Recording, focus: Focus, time: TimeText): Ranked[] {
  const relevanceOf = relevanceIn(recording, focus)
  const found = finders.flatMap((find) => find(recording, time).toArray())
  const groups = Map.groupBy(found, ({ place, advice }) => `${place} ${advice}`).values()
  const ranked = Array.from(groups, (alike) => {
    const [first] = alike
      .flatMap((one) => {
        const relevance = relevanceOf(one, alike)
        if (relevance === 'none') return []
        const rank = one.weight + bonus[relevance] + bonus.amount * shareOf(one, focus)
        return { ...one, rank, relevance }
      })
      .toSorted((a, b) => b.rank - a.rank)
    const more = alike.length === 1 ? '' : ` (and ${alike.length - 1} more like it)`
    return first === undefined ? [] : [{ ...first, text: first.text + more }]
  })
  return ranked.flat().toSorted((a, b) => b.rank - a.rank)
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
