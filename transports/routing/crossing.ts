// A crossing: runtimes that have sent to each other what was for another one, two or more in a ring. Each waits for its marker, which waits at the next.
import { lookUpHome } from './home-lookup.ts'
import type { DeadReason } from '../../runtime/messaging/dead-letters.ts'
import type { Resolver } from './resolver.ts'
import type { Link } from '../link/link.ts'
import type { Home } from '../link/record.ts'
import type { Host } from '../../runtime/cell.ts'
import type { LinkRegistry } from '../link/links.ts'
import type { Route } from './route.ts'
import type { RouteCache } from './route-cache.ts'
import { previousHop } from './routed-message.ts'
import type { RoutedMessage } from './routed-message.ts'

/**
 * Whether something that waits may go on before the road's marker is back: it came by way of the one where that waits, or from one for which nothing
 * was sent on to there.
 */
function isFree(traveller: RoutedMessage, road: Route): boolean {
  const next = road.link?.thread
  const from = previousHop(traveller)
  if (from === undefined || next === undefined) return false
  const cameBy = traveller.type === 'flush' ? [traveller.replyTo, from] : (traveller.via ?? [])
  return cameBy.includes(next) || road.isNewTo(from)
}

/**
 * Whether something belongs to the other one of two that wait for each other: it was there before it came here. What has come back from there is
 * older than what waits there still, and stays.
 */
function isOfOther(traveller: RoutedMessage, other: number, here: number): boolean {
  if (traveller.type === 'flush') return [traveller.replyTo, previousHop(traveller)].includes(other)
  return traveller.via?.find((one) => [other, here, 0].includes(one)) === other
}

/**
 * Of two that wait for each other gives the other one back what is that one's, and its marker behind that. When each has done so it has all of its own, in
 * order: each may go on by itself.
 * @param here this runtime's own number
 * @returns false if the other one does not wait for this one
 */
export function giveBack(
  road: Route,
  {
    map,
    here,
    send,
  }: { readonly map: RouteCache; readonly here: number; send(one: RoutedMessage, link: Link): void },
): boolean {
  const { link } = road
  // A marker that came by way of a third one says nothing of the way from the other one to here: that may be open.
  const waitsHere = (one: RoutedMessage): boolean =>
    one.type === 'flush' && one.replyTo === link?.thread && previousHop(one) === one.replyTo
  if (link === undefined || !road.held.some(waitsHere)) return false
  for (const one of map.release(road))
    if (isOfOther(one, link.thread, here)) send(one, link)
    else map.hold(road, one)
  return true
}

/**
 * Asks anew where the root lives, and lets what has come from the others go on to there, and their markers behind that. What is from here goes on
 * waiting: what was sent before it waits at the next one.
 * @param send where nobody lives there is no link: it is for nobody
 */
export function giveWay(
  { guide, host, thread }: { readonly guide: Resolver; readonly host: Host; readonly thread: number },
  road: Route,
  { map, links }: { readonly map: RouteCache; readonly links: LinkRegistry },
  send: (one: RoutedMessage, link?: Link) => void,
): void {
  const free = (): RoutedMessage[] => road.held.filter((one) => isFree(one, road))
  const meets = free().some(({ type }) => type === 'flush')
  const first = free().find(({ type }) => type !== 'flush')
  const decide = (found: Home | DeadReason | undefined): void => {
    const { link } = road
    if (link === undefined || road.flushId === undefined) return
    const home = typeof found === 'object' ? found : { ...road.home, thread }
    if (home.epoch >= road.home.epoch) road.home = home
    const isHere = road.home.thread === thread
    // Whoever lives here by now answers the other one's next marker.
    if (isHere && host.cellAt(road.top) !== undefined) return
    const next = links.get(road.home.thread)
    if (!isHere && (next === undefined || next === link)) return
    if (giveBack(road, { map, here: thread, send })) return
    const freed = new Set(free())
    for (const one of map.release(road))
      if (freed.has(one)) send(one, next)
      else map.hold(road, one)
  }
  if (!meets) return
  // Whoever sleeps here wakes up.
  if (first === undefined) guide.resolve(road.top, decide)
  else lookUpHome(guide, first, host.clock.now(), decide)
}
