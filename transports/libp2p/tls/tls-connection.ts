// Adapts a TLS socket to a libp2p connection that accepts whole writes and reports when they are flushed.
import { AbstractMultiaddrConnection } from '@libp2p/utils'
import { SecureConnection } from '../secure-connection.ts'
import type { TLSSocket } from 'node:tls'
import type { AbstractMultiaddrConnectionInit, SendResult } from '@libp2p/utils'
import type { SecureConnectionInit } from '../secure-connection.ts'
import type { VerifiedPeer } from '../identity/verify-peer.ts'

export type TlsConnectionInit = AbstractMultiaddrConnectionInit & SecureConnectionInit

/** libp2p requires the base class. */
export class TlsConnection extends AbstractMultiaddrConnection {
  readonly proven: VerifiedPeer
  readonly #socket: TLSSocket
  readonly #secure: SecureConnection

  constructor(init: TlsConnectionInit) {
    super(init)
    const { socket } = init
    this.proven = init.proven
    this.#socket = socket
    this.#secure = new SecureConnection(this, init)
    // The failure detector decides liveness, so the socket has no idle timeout.
    socket.setTimeout(0)
    socket.on('data', (bytes: Uint8Array) => this.onData(bytes))
    socket.on('error', (error: Error) => this.abort(error))
    socket.on('drain', () => this.safeDispatchEvent('drain'))
    socket.once('end', () => this.onTransportClosed())
    socket.once('close', () => this.onTransportClosed())
  }

  sendData(list: Iterable<Uint8Array>): SendResult {
    return this.#secure.send(list)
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
}
