// The route from this runtime to one remote root, with the messages queued while it is unusable.
import { crosses, isNode } from './border.ts'
import type { Link } from './link.ts'
import type { Links } from './links.ts'
import type { Home } from './record.ts'
import { cameBy, senderOf } from './traveller.ts'
import type { Traveller } from './traveller.ts'

/**
 * An open route sends immediately. A held route queues in order: while the root moves, while messages may be in
 * flight on the old link, or until a link exists.
 */
export class Road {
  readonly top: string
  home: Home
  link: Link | undefined = undefined
  isOpen = false
  /** The route was removed and may have been replaced. */
  isOver = false
  /** Queued messages. Only `RouteCache` modifies this. */
  held: Traveller[] = []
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
  readonly #sentFor = new Set<number>()
  /** Links on which messages bypassed the held route. */
  readonly #past = new Set<Link>()
  /** Runtimes already notified of this home. */
  readonly told: Set<number> = new Set()

  constructor(home: Home) {
    this.top = home.top
    this.home = home
  }

  open(link: Link): void {
    this.link = link
    this.isOpen = true
    this.flushId = undefined
    this.#settled = this.sent
    this.#sentFor.clear()
  }

  /** Records a message sent on the route's link or on a bypass link. */
  count(traveller: Traveller, link: Link): void {
    this.sent++
    const from = senderOf(traveller)
    if (link !== this.link) this.#past.add(link)
    else if (from !== undefined) this.#sentFor.add(from)
  }

  /** Removes and returns a bypass link that must be flushed before switching to `next`. */
  takePast(next: Link | undefined): Link | undefined {
    const past = this.#past.values().find((link) => link !== next && !link.isClosed)
    if (past === undefined) this.#past.clear()
    else this.#past.delete(past)
    return past
  }

  /** Whether nothing was forwarded for `from` since the route opened, so its queued messages cannot overtake any. */
  isNewTo(from: number): boolean {
    return !this.#sentFor.has(from)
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
  answers(traveller: Traveller, own: number): boolean {
    if (traveller.type !== 'flush') return false
    const { replyTo } = traveller
    if (replyTo === own) return true
    if (this.flushId === undefined || this.home.thread !== own) return false
    return !this.held.some((one) => cameBy(one)?.includes(replyTo))
  }

  /**
   * The link to send on now, or undefined to queue. A message returned by another node bypasses the flush, unless
   * the best known home is that node or the flush target, where it would arrive behind the marker.
   * @param own this runtime's id
   */
  wayFor(traveller: Traveller, own: number, links: Links): Link | undefined {
    if (this.isOpen) return this.link
    const { link } = this
    if (link === undefined || !isNode(link.thread) || !this.#isBack(traveller, own)) return undefined
    if (this.holdsBack(own, senderOf(traveller))) return undefined
    const next = links.get(this.home.thread)
    return next === this.link || (next !== undefined && senderOf(traveller) === next.thread)
      ? undefined
      : next
  }

  /** Whether a returned message must wait for earlier ones that are queued here or were forwarded again. */
  holdsBack(own: number, from: number | undefined): boolean {
    const [first] = this.held
    return (first !== undefined && this.#isBack(first, own)) || (from !== undefined && !this.isNewTo(from))
  }

  /**
   * The queue position: returned messages precede local ones, and those that passed through here most often are
   * oldest.
   */
  placeFor(traveller: Traveller, own: number): number {
    const { held } = this
    if (!this.#isBack(traveller, own)) return held.length
    const rounds = roundsOf(traveller, own)
    let [low, high] = [0, held.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      const one = held[middle]
      if (one !== undefined && this.#isBack(one, own) && roundsOf(one, own) >= rounds) low = middle + 1
      else high = middle
    }
    return low
  }

  /**
   * Whether the message was sent from here before the pending flush and has returned. A thread that returns an
   * entity's mailbox omits the trail, so everything it sends counts; its own messages may safely go first too.
   */
  #isBack(traveller: Traveller, own: number): boolean {
    const { link } = this
    if (this.flushId === undefined || link === undefined || traveller.type === 'flush') return false
    const { via = [] } = traveller
    if (!isNode(link.thread) && via.at(-2) === link.thread) return true
    // After a message has visited another node, every local thread in its trail appears as the main thread.
    return via.some((one, at) => (one === own || one === 0) && via[at + 1] === link.thread)
  }

  /** Whether messages from `from` cross the node boundary on this route, so that later ones also take it. */
  isAcross(from: number, own: number): boolean {
    return !this.isLeaving && this.home.thread !== own && crosses(from, this.home.thread)
  }
}

/** How often the message passed through this runtime, which appears as thread 0 after a visit to another node. */
function roundsOf(traveller: Traveller, own: number): number {
  const { via = [] } = traveller.type === 'flush' ? {} : traveller
  return via.filter((one) => one === own || one === 0).length
}
