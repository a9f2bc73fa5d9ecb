// Looks up the home of a message's target and decides which queued messages need another lookup.
import type { DeadReason } from '../../runtime/messaging/dead-letters.ts'
import type { Resolver } from './resolver.ts'
import type { LinkRegistry } from '../link/links.ts'
import type { Home } from '../link/record.ts'
import type { Route } from './route.ts'
import type { RoutedMessage } from './routed-message.ts'

/** Starts the lookup for the first queued item. Messages may activate their target; other items only resolve it. */
export function lookUpHome(
  resolver: Resolver,
  routed: RoutedMessage,
  nowMs: number,
  answer: (found: Home | DeadReason | undefined) => void,
): void {
  if (!isMessage(routed) || resolver.awaken === undefined) resolver.resolve(routed.to.path, answer)
  else resolver.awaken(routed.to.path, waitOf(routed, nowMs), answer)
}

/** Whether `one`, which shared the lookup made for `asked`, could get a different result from its own lookup. */
export function needsOwnLookup(
  one: RoutedMessage,
  asked: RoutedMessage,
  found: Home | DeadReason | undefined,
): boolean {
  if (found === undefined) return isMessage(one) && !isMessage(asked)
  return found === 'entities-full' && one.type === 'offer' && asked.type !== 'offer'
}

/** Sends the resolved home to the previous hop so that it stops sending here. Returns `one`. */
export function notifyPreviousHop(route: Route, one: RoutedMessage, links: LinkRegistry): RoutedMessage {
  const from = one.type === 'flush' ? undefined : one.via?.at(-2)
  if (from === undefined || !route.isOpen || route.notified.has(from)) return one
  route.notified.add(from)
  links.get(from)?.moved(route.home)
  return one
}

function isMessage({ type }: RoutedMessage): boolean {
  return type === 'message' || type === 'offer'
}

/** An offer waits for capacity until its deadline. */
function waitOf(routed: RoutedMessage, nowMs: number): number {
  return routed.type === 'offer' ? Math.max(0, routed.offer.dueMs - nowMs) : 0
}
