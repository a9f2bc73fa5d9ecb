// The route from this runtime to one remote root, with the messages queued while it is unusable.
import { crossesNodeBoundary, isNode } from '../link/id-translation.ts'
import type { Link } from '../link/link.ts'
import type { LinkRegistry } from '../link/links.ts'
import type { Home } from '../link/record.ts'
import { viaOf, previousHop } from './routed-message.ts'
import type { RoutedMessage } from './routed-message.ts'

/**
 * An open route sends immediately. A held route queues in order: while the root moves, while messages may be in
 * flight on the old link, or until a link exists.
 */
export class Route {
  readonly top: string
  home: Home
  link: Link | undefined = undefined
  isOpen = false
  /** The route was removed and may have been replaced. */
  isOver = false
  /** Queued messages. Only `RouteCache` modifies this. */
  held: RoutedMessage[] = []
  /** Called once, when the route is removed. */
  whenOver: (() => void)[] = []
  /** The flush that must be acknowledged before the route opens. */
  flushId: number | undefined = undefined
  /** Remove the route once the flush is acknowledged. */
  isLeaving = false
  /** Messages sent; an input to placement. */
  sent = 0
  /** The value of `sent` when the route last opened. Those messages have arrived or are lost. */
  #settled = 0
  /** Runtimes whose messages were forwarded since the route opened. */
  readonly #forwardedFor = new Set<number>()
  /** Links on which messages bypassed the held route. */
  readonly #bypassLinks = new Set<Link>()
  /** Runtimes already notified of this home. */
  readonly notified: Set<number> = new Set()

  constructor(home: Home) {
    this.top = home.top
    this.home = home
  }

  open(link: Link): void {
    this.link = link
    this.isOpen = true
    this.flushId = undefined
    this.#settled = this.sent
    this.#forwardedFor.clear()
  }

  /** Records a message sent on the route's link or on a bypass link. */
  count(routed: RoutedMessage, link: Link): void {
    this.sent++
    const from = previousHop(routed)
    if (link !== this.link) this.#bypassLinks.add(link)
    else if (from !== undefined) this.#forwardedFor.add(from)
  }

  /** Removes and returns a bypass link that must be flushed before switching to `next`. */
  takeBypassLink(next: Link | undefined): Link | undefined {
    const past = this.#bypassLinks.values().find((link) => link !== next && !link.isClosed)
    if (past === undefined) this.#bypassLinks.clear()
    else this.#bypassLinks.delete(past)
    return past
  }

  /** Whether nothing was forwarded for `from` since the route opened, so its queued messages cannot overtake any. */
  isNewTo(from: number): boolean {
    return !this.#forwardedFor.has(from)
  }

  /** Whether nothing was sent since the route opened, so no flush is needed. */
  get isIdle(): boolean {
    return this.sent === this.#settled
  }

  hold(): void {
    this.isOpen = false
  }

  /**
   * Whether a flush must be answered because queueing it would deadlock: it is this route's own marker, or the root
   * moved here and stopped while our marker was in flight. In the second case it still waits behind queued messages
   * from the same runtime.
   * @param own this runtime's id
   */
  mustAnswer(routed: RoutedMessage, own: number): boolean {
    if (routed.type !== 'flush') return false
    const { replyTo } = routed
    if (replyTo === own) return true
    if (this.flushId === undefined || this.home.thread !== own) return false
    return !this.held.some((one) => viaOf(one)?.includes(replyTo))
  }

  /**
   * The link to send on now, or undefined to queue. A message returned by another node bypasses the flush, unless
   * the best known home is that node or the flush target, where it would arrive behind the marker.
   * @param own this runtime's id
   */
  linkFor(routed: RoutedMessage, own: number, links: LinkRegistry): Link | undefined {
    if (this.isOpen) return this.link
    const { link } = this
    if (link === undefined || !isNode(link.thread) || !this.#isReturned(routed, own)) return undefined
    if (this.holdsBack(own, previousHop(routed))) return undefined
    const next = links.get(this.home.thread)
    return next === this.link || (next !== undefined && previousHop(routed) === next.thread)
      ? undefined
      : next
  }

  /** Whether a returned message must wait for earlier ones that are queued here or were forwarded again. */
  holdsBack(own: number, from: number | undefined): boolean {
    const [first] = this.held
    return (
      (first !== undefined && this.#isReturned(first, own)) || (from !== undefined && !this.isNewTo(from))
    )
  }

  /**
   * The queue position: returned messages precede local ones, and those that passed through here most often are
   * oldest.
   */
  queueIndexFor(routed: RoutedMessage, own: number): number {
    const { held } = this
    if (!this.#isReturned(routed, own)) return held.length
    const rounds = roundsOf(routed, own)
    let [low, high] = [0, held.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      const one = held[middle]
      if (one !== undefined && this.#isReturned(one, own) && roundsOf(one, own) >= rounds) low = middle + 1
      else high = middle
    }
    return low
  }

  /**
   * Whether the message was sent from here before the pending flush and has returned. A thread that returns an
   * entity's mailbox omits the trail, so everything it sends counts; its own messages may safely go first too.
   */
  #isReturned(routed: RoutedMessage, own: number): boolean {
    const { link } = this
    if (this.flushId === undefined || link === undefined || routed.type === 'flush') return false
    const { via = [] } = routed
    if (!isNode(link.thread) && via.at(-2) === link.thread) return true
    // After a message has visited another node, every local thread in its trail appears as the main thread.
    return via.some((one, at) => (one === own || one === 0) && via[at + 1] === link.thread)
  }

  /** Whether messages from `from` cross the node boundary on this route, so that later ones also take it. */
  crossesBoundary(from: number, own: number): boolean {
    return !this.isLeaving && this.home.thread !== own && crossesNodeBoundary(from, this.home.thread)
  }
}

/** How often the message passed through this runtime, which appears as thread 0 after a visit to another node. */
function roundsOf(routed: RoutedMessage, own: number): number {
  const { via = [] } = routed.type === 'flush' ? {} : routed
  return via.filter((one) => one === own || one === 0).length
}
