// A message, offer, stop, kill or flush marker addressed to a remote actor.
import type { Envelope, Party } from '../../runtime/envelope.ts'
import type { Far } from '../../runtime/far.ts'
import type { Fault } from '../../runtime/fault.ts'

/** A message's forwarding history. */
export interface Trail {
  /** Number of times it was forwarded. */
  readonly hops: number
  /** The origin and each forwarding runtime; undefined until it is forwarded. */
  readonly via?: readonly number[] | undefined
}

export type Traveller =
  | ({ readonly type: 'message'; readonly to: Far; readonly envelope: Envelope } & Trail)
  | ({ readonly type: 'offer'; readonly to: Far; readonly offer: FarOffer } & Trail)
  | ({ readonly type: 'stop' | 'kill'; readonly to: Far } & Trail)
  | {
      readonly type: 'flush'
      readonly to: Far
      readonly id: number
      readonly replyTo: number
      /** The previous hop, if different from `replyTo`. */
      readonly from?: number
    }

/** The previous hop; undefined for local messages. */
export function senderOf(traveller: Traveller): number | undefined {
  return traveller.type === 'flush' ? (traveller.from ?? traveller.replyTo) : traveller.via?.at(-2)
}

/** The `via` trail of a message or offer; undefined for local messages and other types. */
export function cameBy(traveller: Traveller): readonly number[] | undefined {
  if (traveller.type === 'message') return traveller.via ?? traveller.envelope.via
  return traveller.type === 'offer' ? (traveller.via ?? traveller.offer.envelope.via) : undefined
}

/**
 * Whether this flush marker is already queued. Markers are retransmitted until acknowledged, and one copy is
 * enough.
 */
export function isMarkerAmong(waiting: readonly Traveller[], traveller: Traveller): boolean {
  if (traveller.type !== 'flush') return false
  const { id, replyTo } = traveller
  return waiting.some((one) => one.type === 'flush' && one.id === id && one.replyTo === replyTo)
}

/** Sorts markers last. This is safe because a marker's owner sends nothing more until it is acknowledged. */
export function markersLast(a: Traveller, b: Traveller): number {
  return Number(a.type === 'flush') - Number(b.type === 'flush')
}

/** A message awaiting space in a remote mailbox, with its completion callbacks. */
export interface FarOffer {
  readonly to: Far
  readonly envelope: Envelope
  readonly dueMs: number
  /** The caller's runtime and its request id. */
  readonly replyTo: number
  readonly id: number
  settle(reply: unknown): void
  refuse(fault: Fault): void
}

/** The target and message name, for a delivery fault. */
export function messageOf(traveller: Traveller): { readonly to: Party; readonly name: string } {
  if (traveller.type === 'message') return traveller.envelope
  return {
    to: traveller.to,
    name: traveller.type === 'offer' ? traveller.offer.envelope.name : traveller.type,
  }
}
