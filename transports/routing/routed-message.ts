// A message, offer, stop, kill or flush marker addressed to a remote actor.
import type { Envelope, Addressable } from '../../runtime/messaging/envelope.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { Fault } from '../../runtime/fault.ts'

/** A message's forwarding history. */
export interface Trail {
  /** Number of times it was forwarded. */
  readonly hops: number
  /** The origin and each forwarding runtime; undefined until it is forwarded. */
  readonly via?: readonly number[] | undefined
}

export type RoutedMessage =
  | ({ readonly type: 'message'; readonly to: RemoteAddress; readonly envelope: Envelope } & Trail)
  | ({ readonly type: 'offer'; readonly to: RemoteAddress; readonly offer: RemoteOffer } & Trail)
  | ({ readonly type: 'stop' | 'kill'; readonly to: RemoteAddress } & Trail)
  | {
      readonly type: 'flush'
      readonly to: RemoteAddress
      readonly id: number
      readonly replyTo: number
      /** The previous hop, if different from `replyTo`. */
      readonly from?: number
    }

/** The previous hop; undefined for local messages. */
export function previousHop(routed: RoutedMessage): number | undefined {
  return routed.type === 'flush' ? (routed.from ?? routed.replyTo) : routed.via?.at(-2)
}

/** The `via` trail of a message or offer; undefined for local messages and other types. */
export function viaOf(routed: RoutedMessage): readonly number[] | undefined {
  if (routed.type === 'message') return routed.via ?? routed.envelope.via
  return routed.type === 'offer' ? (routed.via ?? routed.offer.envelope.via) : undefined
}

/**
 * Whether this flush marker is already queued. Markers are retransmitted until acknowledged, and one copy is
 * enough.
 */
export function isMarkerAmong(waiting: readonly RoutedMessage[], routed: RoutedMessage): boolean {
  if (routed.type !== 'flush') return false
  const { id, replyTo } = routed
  return waiting.some((one) => one.type === 'flush' && one.id === id && one.replyTo === replyTo)
}

/** Sorts markers last. This is safe because a marker's owner sends nothing more until it is acknowledged. */
export function markersLast(a: RoutedMessage, b: RoutedMessage): number {
  return Number(a.type === 'flush') - Number(b.type === 'flush')
}

/** A message awaiting space in a remote mailbox, with its completion callbacks. */
export interface RemoteOffer {
  readonly to: RemoteAddress
  readonly envelope: Envelope
  readonly dueMs: number
  /** The caller's runtime and its request id. */
  readonly replyTo: number
  readonly id: number
  settle(reply: unknown): void
  refuse(fault: Fault): void
}

/** The target and message name, for a delivery fault. */
export function messageOf(routed: RoutedMessage): { readonly to: Addressable; readonly name: string } {
  if (routed.type === 'message') return routed.envelope
  return {
    to: routed.to,
    name: routed.type === 'offer' ? routed.offer.envelope.name : routed.type,
  }
}
