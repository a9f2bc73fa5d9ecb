// The encrypted connection underneath libp2p's streams, exposing the verified peer and the send buffer.
import { invariant } from '../../runtime/invariant.ts'
import type { Connection } from '@libp2p/interface'
import type { ProvenPeer } from './identity/verify-peer.ts'

export interface Carrier {
  /** The verified remote peer. */
  readonly proven: ProvenPeer
  /** Bytes that TLS has not consumed (and copied) yet. */
  readonly unsentBytes: number
  /** Called whenever the send buffer drains. */
  readonly emptied: Set<() => void>
  /** Pauses or resumes reading. */
  rest(isResting: boolean): void
}

const carriers = new WeakSet<object>()

/** Registers a connection so that `secureConnectionOf` accepts it. */
export function asCarrier(carrier: Carrier): void {
  carriers.add(carrier)
}

/**
 * libp2p has no public accessor for the underlying connection, so this reads a muxer field present since 3.0. If
 * the field disappears, the invariant fails instead of unsent bytes being reported as sent.
 */
export function carrierOf(connection: Connection): Carrier {
  const { muxer } = connection as unknown as { readonly muxer?: { readonly maConn?: object } }
  const below = muxer?.maConn
  invariant(
    below !== undefined && carriers.has(below),
    'A libp2p connection is not backed by a SecureConnection',
  )
  return below as Carrier
}
