// A message, offer, stop or kill addressed to a remote actor.
import { isNode } from '../link/id-translation.ts'
import { nodeTagMask, workerTagMask } from '../link/record.ts'
import type { Envelope } from '../../runtime/protocol/envelope.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Link } from '../link/link.ts'

/** Where a message came from, if another runtime sent it. */
export interface Provenance {
  /** The link to return it on. */
  readonly upstream?: Link | undefined
  /** The link tags that earlier runtimes added, which a return must echo. */
  readonly tags?: number
}

export type RoutedMessage = Provenance & { readonly to: RemoteAddress } & (
    | { readonly type: 'message'; readonly envelope: Envelope }
    | { readonly type: 'offer'; readonly envelope: Envelope; readonly offer: RemoteOffer }
    | { readonly type: 'stop' | 'kill'; readonly envelope?: undefined }
  )

/** A message awaiting space in a remote mailbox, with its completion callbacks. */
export interface RemoteOffer {
  readonly dueMs: number
  /** The caller's runtime and its request id. */
  readonly replyTo: number
  readonly id: number
  settle(reply: unknown): void
  refuse(fault: Fault): void
}

/** The tags in the flags of a record from `upstream`. Another node cannot name this node's links to nodes. */
export function tagsOf(upstream: Link, flags: number): number {
  return flags & (isNode(upstream.thread) ? workerTagMask : workerTagMask | nodeTagMask)
}

/** The sender's path, if an actor in this runtime sent the message. */
export function localSenderOf({ upstream, envelope }: RoutedMessage): string | undefined {
  return upstream === undefined ? envelope?.from?.path : undefined
}
