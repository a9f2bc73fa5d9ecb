// Ranks the possible causes of a failed seed.
import { handlerFinders } from './causes/handlers.ts'
import { messageFinders } from './causes/messages.ts'
import { typeOf } from './causes/suspicion.ts'
import { timerFinders } from './causes/timers.ts'
import { mentions } from './focus.ts'
import type { Suspicion, TimeText } from './causes/suspicion.ts'
import type { Focus } from './focus.ts'
import type { Recording } from './recording.ts'

/** Added to the weight of a cause, by how closely the failure concerns it. */
const bonus = { named: 2, lastAsked: 1.75, concerned: 1.5, sameType: 1 }

/** The likeliest first, with one for each kind and place. */
export function suspicionsOf(recording: Recording, focus: Focus, time: TimeText): Suspicion[] {
  const types = new Set(Array.from(focus.actors, typeOf))
  const bonusOf = ({ actors, text }: Suspicion): number => {
    if (mentions(focus, text)) return bonus.named
    if (actors.some((one) => one === focus.lastAsked)) return bonus.lastAsked
    if (actors.some((one) => focus.actors.has(one))) return bonus.concerned
    return actors.some((one) => types.has(typeOf(one))) ? bonus.sameType : 0
  }
  const all = [...messageFinders, ...timerFinders, ...handlerFinders]
    .flatMap((find) => find(recording, time).toArray())
    .map((one) => ({ one, rank: one.weight + bonusOf(one) }))
    .filter(({ rank }) => rank >= 1)
    .toSorted((a, b) => b.rank - a.rank)
    .map(({ one }) => one)
  const distinct: Suspicion[] = []
  for (const [first, ...rest] of Map.groupBy(all, ({ place, advice }) => `${place} ${advice}`).values()) {
    const more = rest.length === 0 ? '' : ` (and ${rest.length} more like it)`
    if (first !== undefined) distinct.push({ ...first, text: first.text + more })
  }
  return distinct
}
