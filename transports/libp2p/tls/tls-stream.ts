// Exposes a TLS socket that runs over a libp2p stream as a libp2p stream again.
import { AbstractMessageStream } from '@libp2p/utils'
import { SecureConnection } from '../secure-connection.ts'
import { thrownError } from '../thrown-error.ts'
import type { TLSSocket } from 'node:tls'
import type { MessageStream } from '@libp2p/interface'
import type { SendResult } from '@libp2p/utils'
import type { SecureConnectionInit } from '../secure-connection.ts'
import type { VerifiedPeer } from '../identity/verify-peer.ts'

export interface TlsStreamInit extends SecureConnectionInit {
  /** The stream underneath TLS. */
  readonly stream: MessageStream
}

/** libp2p requires the base class. */
export class TlsStream extends AbstractMessageStream {
  readonly proven: VerifiedPeer
  readonly #stream: MessageStream
  readonly #socket: TLSSocket
  readonly #secure: SecureConnection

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
    this.#secure = new SecureConnection(this, { socket, proven, clock })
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
    return this.#secure.send(list)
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
}
