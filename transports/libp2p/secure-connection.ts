// The encrypted connection underneath libp2p's streams, exposing the verified peer and the send buffer.
import { invariant } from '../../runtime/invariant.ts'
import type { Connection } from '@libp2p/interface'
import type { VerifiedPeer } from './identity/verify-peer.ts'

export interface SecureConnection {
  /** The verified remote peer. */
  readonly proven: VerifiedPeer
  /** Bytes that TLS has not consumed (and copied) yet. */
  readonly unsentBytes: number
  /** Called whenever the send buffer drains. */
  readonly drainListeners: Set<() => void>
  /** Pauses or resumes reading. */
  setPaused(isPaused: boolean): void
}

const registered = new WeakSet<object>()

/** Registers a connection so that `secureConnectionOf` accepts it. */
export function registerSecureConnection(secureConnection: SecureConnection): void {
  registered.add(secureConnection)
}

/**
 * libp2p has no public accessor for the underlying connection, so this reads a muxer field present since 3.0. If
 * the field disappears, the invariant fails instead of unsent bytes being reported as sent.
 */
export function secureConnectionOf(connection: Connection): SecureConnection {
  const { muxer } = connection as unknown as { readonly muxer?: { readonly maConn?: object } }
  const below = muxer?.maConn
  invariant(
    below !== undefined && registered.has(below),
    'A libp2p connection is not backed by a SecureConnection',
  )
  return below as SecureConnection
}
