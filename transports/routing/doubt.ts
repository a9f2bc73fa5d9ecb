// A doubt: runtimes send what is for a root to each other, two of them or more in a ring, and one of them is wrong.
import type { Flushes } from './flushes.ts'
import type { Resolver } from './resolver.ts'
import type { Home } from '../link/record.ts'
import type { Route } from './route.ts'
import type { RoutedMessage } from './routed-message.ts'

/**
 * Asks anew where the root of a road lives. Most often it moves to and fro, and what comes back was sent on before; but one that had its name
 * may have ended, and another live where nobody has told this runtime.
 */
export function doubtTheWay(
  { guide, thread }: { readonly guide: Pick<Resolver, 'resolve'>; readonly thread: number },
  road: Route,
  flushes: Flushes,
  moved: (home: Home) => void,
): void {
  let isAnswered = false
  guide.resolve(road.top, (home) => {
    isAnswered = true
    if (road.isOver || road.link === undefined) return
    if (home !== undefined && home.thread !== thread) moved(home)
    else if (road.isOpen) flushes.leave(road, road.link)
    else if (road.flushId !== undefined) road.isLeaving = true
  })
  // It may begin to live here just now. What goes on coming back meanwhile would go round with what follows it, and come out in any order.
  if (!isAnswered && road.isOpen && road.link !== undefined) flushes.begin(road, road.link)
}

/**
 * Asks anew where somebody lives whose mail was sent on from here and has come back by another way: whoever has missed a move may be this runtime.
 * Its road stays in use unless there is a newer home: markers that all wait for the next one in a ring would never come back.
 */
export function doubtTheRound(
  { guide, thread }: { readonly guide: Pick<Resolver, 'resolve'>; readonly thread: number },
  traveller: RoutedMessage,
  moved: (home: Home) => void,
): void {
  // The trail ends with this runtime.
  if (traveller.type === 'flush' || traveller.via?.slice(0, -1).includes(thread) !== true) return
  guide.resolve(traveller.to.path, (home) => {
    if (home !== undefined) moved(home)
  })
}
