// Looks up the home of a message's target and decides which queued messages need another lookup.
import type { DeadReason } from '../../runtime/dead-letters.ts'
import type { Guide } from './guide.ts'
import type { Links } from './links.ts'
import type { Home } from './record.ts'
import type { Road } from './road.ts'
import type { Traveller } from './traveller.ts'

/** Starts the lookup for the first queued item. Messages may activate their target; other items only resolve it. */
export function askTheWay(
  guide: Guide,
  traveller: Traveller,
  nowMs: number,
  answer: (found: Home | DeadReason | undefined) => void,
): void {
  if (!isMessage(traveller) || guide.awaken === undefined) guide.resolve(traveller.to.path, answer)
  else guide.awaken(traveller.to.path, waitOf(traveller, nowMs), answer)
}

/** Whether `one`, which shared the lookup made for `asked`, could get a different result from its own lookup. */
export function asksForMore(one: Traveller, asked: Traveller, found: Home | DeadReason | undefined): boolean {
  if (found === undefined) return isMessage(one) && !isMessage(asked)
  return found === 'entities-full' && one.type === 'offer' && asked.type !== 'offer'
}

/** Sends the resolved home to the previous hop so that it stops sending here. Returns `one`. */
export function tellTheWay(road: Road, one: Traveller, links: Links): Traveller {
  const from = one.type === 'flush' ? undefined : one.via?.at(-2)
  if (from === undefined || !road.isOpen || road.told.has(from)) return one
  road.told.add(from)
  links.get(from)?.moved(road.home)
  return one
}

function isMessage({ type }: Traveller): boolean {
  return type === 'message' || type === 'offer'
}

/** An offer waits for capacity until its deadline. */
function waitOf(traveller: Traveller, nowMs: number): number {
  return traveller.type === 'offer' ? Math.max(0, traveller.offer.dueMs - nowMs) : 0
}
