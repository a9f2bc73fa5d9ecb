// Tests how a route handles returned messages.
import { expect, test } from 'vitest'
import { LinkRegistry } from '../../../transports/link/links.ts'
import { Route } from '../../../transports/routing/route.ts'
import type { Link } from '../../../transports/link/link.ts'
import type { RoutedMessage } from '../../../transports/routing/routed-message.ts'

/** A route (to -2 by default) with a pending flush, whose root has moved. */
function heldRoad(home: number, former = -2): { readonly road: Route; readonly links: LinkRegistry } {
  const links = new LinkRegistry()
  // Omitted members are unused.
  for (const thread of [-2, -3, -4, 0, 1, 2]) links.set({ thread } as unknown as Link)
  const road = new Route({ top: 'a', thread: home, epoch: 1 })
  road.open(links.get(former)!)
  road.hold()
  road.flushId = 1
  return { road, links }
}

function message(...via: readonly number[]): RoutedMessage {
  return { type: 'message', via } as unknown as RoutedMessage
}

test.each([
  ['goes on to the new home at once', -3, -3],
  ['waits where no other home is known: there it would come behind the marker', -2, undefined],
])('a message returned by a node %s', (_, home, way) => {
  const { road, links } = heldRoad(home)
  expect(road.linkFor(message(0, -2, 0), 0, links)?.thread).toBe(way)
})

test('queues messages returned through a third node before local ones', () => {
  const { road, links } = heldRoad(-3)
  const [around, straight] = [message(0, -2, -3, 0), message(0, -2, 0)]
  expect(road.linkFor(around, 0, links)).toBeUndefined()
  road.held.push(message(), message())
  expect([road.queueIndexFor(around, 0), road.holdsBack(0, -3)]).toEqual([0, false])
  road.held.unshift(around)
  expect(road.holdsBack(0, -2)).toBe(true)
  expect(road.linkFor(straight, 0, links)).toBeUndefined()
  expect(road.queueIndexFor(straight, 0)).toBe(1)
})

test('queues entity mail returned by a thread before local messages, for any trail', () => {
  const { road, links } = heldRoad(-3, 1)
  road.held.push(message(), message(2, 0))
  const mail = message(1, 0)
  expect(road.linkFor(mail, 0, links)).toBeUndefined()
  expect(road.queueIndexFor(mail, 0)).toBe(0)
  road.held.unshift(mail)
  expect([road.queueIndexFor(mail, 0), road.queueIndexFor(message(2, 0), 0)]).toEqual([1, 3])
})

test('a worker queues messages returned by another node before newer ones', () => {
  const { road } = heldRoad(1, 0)
  road.held.push(message(-4, 0))
  const [farther, nearer] = [message(0, 0, -4, 0), message(1, 0)]
  expect(road.queueIndexFor(farther, 1)).toBe(0)
  road.held.unshift(farther)
  expect([road.holdsBack(1, 1), road.queueIndexFor(nearer, 1)]).toEqual([true, 1])
})

test('a returned message waits behind earlier ones that were forwarded again', () => {
  const { road, links } = heldRoad(-4)
  const [older, newer] = [message(0, -2, -3, 0, -2, 0), message(0, -2, -3, 0)]
  expect(road.linkFor(message(0, -2, 0), 0, links)?.thread).toBe(-4)
  road.count(newer, links.get(-2)!)
  expect(road.linkFor(newer, 0, links)).toBeUndefined()
  road.held.push(newer, message())
  expect([road.queueIndexFor(older, 0), road.queueIndexFor(newer, 0)]).toEqual([0, 1])
})

test('flushes a bypass link only before switching to a different link', () => {
  const { road, links } = heldRoad(-3)
  const next = links.get(-3)!
  road.count(message(0, -2, 0), next)
  expect(road.takeBypassLink(next)).toBeUndefined()
  road.count(message(0, -2, 0), next)
  expect([road.takeBypassLink(undefined), road.takeBypassLink(undefined)]).toEqual([next, undefined])
})

test('a marker waits behind messages from its runtime after the root moved in and stopped', () => {
  const { road } = heldRoad(0)
  const marker = (replyTo: number): RoutedMessage => ({ type: 'flush', replyTo }) as unknown as RoutedMessage
  road.held.push(message(-3, -4, 0))
  expect([-3, -4, -2, 0].map((one) => road.mustAnswer(marker(one), 0))).toEqual([false, false, true, true])
})
