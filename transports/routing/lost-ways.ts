// Lost ways: what came by way of a node that is lost is lost with it. Its sender has found another way by then, and may have sent newer on that.
// So is what others still bring from a node that was removed: it may be a member again, and have sent newer itself.
import { isNode } from '../link/id-translation.ts'
import type { IdTranslator } from '../link/id-translation.ts'
import type { Link } from '../link/link.ts'
import type { RemoteRouter } from './remote-router.ts'
import type { RoutedMessage } from './routed-message.ts'

/** Whether a node has sent it on for another; what is from the node itself can be overtaken by nothing. */
export function wasSentOnBy(node: number, via: readonly number[] | undefined): boolean {
  const at = via?.lastIndexOf(node) ?? -1
  return via?.slice(0, Math.max(0, at)).some((one) => one !== node) === true
}

/** Whether it came from another node. */
function isForeign(traveller: RoutedMessage): boolean {
  if (traveller.type === 'flush') return isNode(traveller.replyTo)
  return traveller.via?.some(isNode) === true
}

export class LostWays {
  readonly #roads: RemoteRouter
  readonly #border: IdTranslator | undefined

  constructor(roads: RemoteRouter, border: IdTranslator | undefined) {
    this.#roads = roads
    this.#border = border
  }

  /**
   * Whether something that has just come was sent on by a node that is lost by now; to a node that is no member all others are lost.
   * @param from the runtime that has sent it here
   */
  leadsTo(via: readonly number[] | undefined, from: number): boolean {
    if (via === undefined) return isNode(from) && this.#border?.member === 0
    if (this.#border?.member === 0) return via.some(isNode)
    const { links } = this.#roads
    const isBrought = (at: number): boolean => isNode(from) && at < via.length - 1
    return via.some((one, at) => isNode(one) && links.isLost(one) && (isBrought(at) || wasSentOnBy(one, via)))
  }

  /** A node is lost: what waits here and was sent on by it goes no further. */
  nodeLost(node: number): void {
    this.#end((traveller) => traveller.type !== 'flush' && wasSentOnBy(node, traveller.via))
  }

  /** This node was removed: what came from others and waits here for its way goes no further, and comes too late when this one is a member again. */
  removed(): void {
    this.#end(isForeign)
  }

  /** Of what never left on a link that is closed: what was to be sent on for another node ends with the node that it was to go to. */
  kept(link: Link, unsent: readonly RoutedMessage[]): RoutedMessage[] {
    if (!isNode(link.thread) && this.#border?.member !== 0) return [...unsent]
    for (const traveller of unsent)
      if (isForeign(traveller)) this.#roads.dispatch.refuse(traveller, 'node-lost')
    return unsent.filter((traveller) => !isForeign(traveller))
  }

  #end(of: (traveller: RoutedMessage) => boolean): void {
    for (const traveller of this.#roads.takeOut(of)) this.#roads.dispatch.refuse(traveller, 'node-lost')
  }
}
