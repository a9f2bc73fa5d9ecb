// Exposes a TLS socket that runs over a libp2p stream as a libp2p stream again.
import { AbstractMessageStream } from '@libp2p/utils'
import { registerSecureConnection } from '../secure-connection.ts'
import { thrownError } from '../thrown-error.ts'
import { WindowUpdates } from '../window-updates.ts'
import type { TLSSocket } from 'node:tls'
import type { MessageStream } from '@libp2p/interface'
import type { SendResult } from '@libp2p/utils'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { SecureConnection } from '../secure-connection.ts'
import type { VerifiedPeer } from '../identity/verify-peer.ts'

export interface TlsStreamInit {
  /** The stream underneath TLS. */
  readonly stream: MessageStream
  readonly socket: TLSSocket
  readonly proven: VerifiedPeer
  readonly clock: Clock
}

/** libp2p requires the base class. The constraints documented in tls-connection.ts apply here too. */
export class TlsStream extends AbstractMessageStream implements SecureConnection {
  readonly proven: VerifiedPeer
  readonly drainListeners: Set<() => void> = new Set()
  readonly #stream: MessageStream
  readonly #socket: TLSSocket
  readonly #clock: Clock
  readonly #updates = new WindowUpdates()
  readonly #uncork = (): void => this.#socket.uncork()
  readonly #written = (): void => this.#notifyDrained()

  constructor({ stream, socket, proven, clock }: TlsStreamInit) {
    super({
      log: stream.log,
      inactivityTimeout: stream.inactivityTimeout,
      maxReadBufferLength: stream.maxReadBufferLength,
      direction: stream.direction,
    })
    this.#stream = stream
    this.#socket = socket
    this.proven = proven
    this.#clock = clock
    socket.on('data', (bytes: Uint8Array) => this.onData(bytes))
    socket.on('error', (error: Error) => stream.abort(error))
    socket.on('close', () => void this.#closeBelow())
    socket.on('drain', () => this.safeDispatchEvent('drain'))
    stream.addEventListener('close', ({ error, local }) => {
      socket.destroy()
      if (error === undefined) this.onTransportClosed()
      else if (local === true) this.abort(error)
      else this.onRemoteReset()
    })
    registerSecureConnection(this)
  }

  get unsentBytes(): number {
    return this.#socket.destroyed ? 0 : this.writeBufferLength + this.#socket.writableLength
  }

  setPaused(isPaused: boolean): void {
    if (isPaused) this.#socket.pause()
    else this.#socket.resume()
  }

  async close(): Promise<void> {
    if (!this.#socket.destroyed) {
      const closed = new Promise((resolve) => this.#socket.once('close', resolve))
      this.#socket.destroySoon()
      await closed
    }
    await this.#closeBelow()
  }

  sendData(list: Iterable<Uint8Array>): SendResult {
    const pieces = [...list]
    const sentBytes = pieces.reduce((sum, { byteLength }) => sum + byteLength, 0)
    if (this.#updates.keep(pieces)) return { sentBytes, canSendMore: true }
    const socket = this.#socket
    if (socket.writableCorked === 0) {
      socket.cork()
      this.#clock.soon(this.#uncork)
    }
    let canSendMore = true
    for (const bytes of [...this.#updates.take(), ...pieces]) canSendMore = socket.write(bytes, this.#written)
    return { sentBytes, canSendMore }
  }

  sendReset(error: Error): void {
    this.#socket.destroy()
    this.#stream.abort(error)
  }

  sendPause(): void {
    this.#socket.pause()
  }

  sendResume(): void {
    this.#socket.resume()
  }

  async #closeBelow(): Promise<void> {
    try {
      await this.#stream.close()
    } catch (error) {
      this.#stream.abort(thrownError(error))
    }
  }

  #notifyDrained(): void {
    if (this.#socket.writableLength > 0 || this.drainListeners.size === 0) return
    for (const listener of this.drainListeners) listener()
  }
}
