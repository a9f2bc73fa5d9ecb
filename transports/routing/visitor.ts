// Lets an entity's first ask travel inside the order that starts the entity, instead of on a route.
import type { Envelope } from '../../runtime/protocol/envelope.ts'
import type { Link } from '../link/link.ts'

/** A larger payload travels on a route, whose lane has limits for it. */
export const carriedBytesMax = 16_384

/** The fields of an ask's record. */
export type CarriedAsk = readonly [
  name: string,
  payload: unknown,
  from: string | null,
  isFromPeer: boolean,
  id: number,
  timeoutMs: number,
  chain: readonly number[],
]

/**
 * Takes the ask from its route, and expects the reply on the link. The caller must send it at once, as an element of a
 * notification's input.
 * @returns undefined if the ask has left the route, has failed, or must stay with other messages on the route
 */
export type TakeAsk = (link: Link) => CarriedAsk | undefined

export interface Visitor {
  /** Called before a route with nothing but this ask looks up its home. It may give the receiver a home for that lookup. */
  begin(ask: Envelope, take: TakeAsk): void
}
