// Adapts a TLS socket to a libp2p connection that accepts whole writes and reports when they are flushed.
import { AbstractMultiaddrConnection } from '@libp2p/utils'
import { registerSecureConnection } from '../secure-connection.ts'
import { WindowUpdates } from '../window-updates.ts'
import type { TLSSocket } from 'node:tls'
import type { AbstractMultiaddrConnectionInit, SendResult } from '@libp2p/utils'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { SecureConnection } from '../secure-connection.ts'
import type { VerifiedPeer } from '../identity/verify-peer.ts'

export interface TlsConnectionInit extends AbstractMultiaddrConnectionInit {
  readonly socket: TLSSocket
  readonly proven: VerifiedPeer
  readonly clock: Clock
}

/** libp2p requires the base class. */
export class TlsConnection extends AbstractMultiaddrConnection implements SecureConnection {
  readonly proven: VerifiedPeer
  readonly drainListeners: Set<() => void> = new Set()
  readonly #socket: TLSSocket
  readonly #clock: Clock
  readonly #updates = new WindowUpdates()
  readonly #uncork = (): void => this.#socket.uncork()
  readonly #written = (): void => this.#notifyDrained()

  constructor(init: TlsConnectionInit) {
    super(init)
    const { socket } = init
    this.proven = init.proven
    this.#socket = socket
    this.#clock = init.clock
    // The failure detector decides liveness, so the socket has no idle timeout.
    socket.setTimeout(0)
    socket.on('data', (bytes: Uint8Array) => this.onData(bytes))
    socket.on('error', (error: Error) => this.abort(error))
    socket.on('drain', () => this.safeDispatchEvent('drain'))
    socket.once('end', () => this.onTransportClosed())
    socket.once('close', () => this.onTransportClosed())
    registerSecureConnection(this)
  }

  get unsentBytes(): number {
    return this.#socket.destroyed ? 0 : this.writeBufferLength + this.#socket.writableLength
  }

  setPaused(isPaused: boolean): void {
    if (isPaused) this.#socket.pause()
    else this.#socket.resume()
  }

  /**
   * Always accepts the whole list. The base class requeues a remainder with one argument per buffer, which
   * overflows the stack and loses data at about 100,000 buffers.
   */
  sendData(list: Iterable<Uint8Array>): SendResult {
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

  async sendClose(): Promise<void> {
    if (this.#socket.destroyed) return
    const closed = new Promise((resolve) => this.#socket.once('close', resolve))
    this.#socket.destroySoon()
    await closed
  }

  sendReset(): void {
    this.#socket.destroy()
  }

  sendPause(): void {
    this.#socket.pause()
  }

  sendResume(): void {
    this.#socket.resume()
  }

  #notifyDrained(): void {
    if (this.#socket.writableLength > 0 || this.drainListeners.size === 0) return
    for (const listener of this.drainListeners) listener()
  }
}
