// The encrypted connection underneath libp2p's streams, exposing the verified peer and the send buffer.
import { invariant } from '../../runtime/base/invariant.ts'
import { WindowUpdates } from './window-updates.ts'
import type { TLSSocket } from 'node:tls'
import type { Connection, MessageStream } from '@libp2p/interface'
import type { SendResult } from '@libp2p/utils'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { VerifiedPeer } from './identity/verify-peer.ts'

export interface SecureConnectionInit {
  readonly socket: TLSSocket
  readonly proven: VerifiedPeer
  readonly clock: Clock
}

const byOwner = new WeakMap<object, SecureConnection>()

export class SecureConnection {
  /** The verified remote peer. */
  readonly proven: VerifiedPeer
  /** Called whenever the send buffer drains. */
  readonly drainListeners: Set<() => void> = new Set()
  readonly #owner: Pick<MessageStream, 'writeBufferLength'>
  readonly #socket: TLSSocket
  readonly #clock: Clock
  readonly #updates = new WindowUpdates()
  readonly #uncork = (): void => this.#socket.uncork()
  readonly #written = (): void => {
    if (this.#socket.writableLength > 0 || this.drainListeners.size === 0) return
    for (const listener of this.drainListeners) listener()
  }

  /** @param owner the libp2p stream that writes to the socket, by which `secureConnectionOf` finds this object */
  constructor(
    owner: Pick<MessageStream, 'writeBufferLength'>,
    { socket, proven, clock }: SecureConnectionInit,
  ) {
    this.proven = proven
    this.#owner = owner
    this.#socket = socket
    this.#clock = clock
    byOwner.set(owner, this)
  }

  /** Bytes that TLS has not consumed (and copied) yet. */
  get unsentBytes(): number {
    return this.#socket.destroyed ? 0 : this.#owner.writeBufferLength + this.#socket.writableLength
  }

  /** Pauses or resumes reading. */
  setPaused(isPaused: boolean): void {
    if (isPaused) this.#socket.pause()
    else this.#socket.resume()
  }

  /**
   * Always accepts the whole list. libp2p's base class requeues a remainder with one argument per buffer, which
   * overflows the stack and loses data at about 100,000 buffers.
   */
  send(list: Iterable<Uint8Array>): SendResult {
    const pieces = [...list]
    const sentBytes = pieces.reduce((sum, { byteLength }) => sum + byteLength, 0)
    if (this.#updates.keep(pieces)) return { sentBytes, canSendMore: true }
    const socket = this.#socket
    // Batch this turn's writes into one system call and few TLS records.
    if (socket.writableCorked === 0) {
      socket.cork()
      this.#clock.soon(this.#uncork)
    }
    let canSendMore = true
    for (const bytes of [...this.#updates.take(), ...pieces]) canSendMore = socket.write(bytes, this.#written)
    return { sentBytes, canSendMore }
  }
}

/**
 * libp2p has no public accessor for the underlying connection, so this reads a muxer field present since 3.0. If
 * the field disappears, the invariant fails instead of unsent bytes being reported as sent.
 */
export function secureConnectionOf(connection: Connection): SecureConnection {
  const { muxer } = connection as unknown as { readonly muxer?: { readonly maConn?: object } }
  const below = muxer?.maConn
  const secure = below && byOwner.get(below)
  invariant(secure !== undefined, 'A libp2p connection is not backed by a SecureConnection')
  return secure
}
