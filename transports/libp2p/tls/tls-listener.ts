// A listening TLS port. Limits handshakes, and passes members to libp2p and joining nodes to the join endpoint.
import { once } from 'node:events'
import { createServer } from 'node:tls'
import { joinProtocol, joinServerName } from '../identity/tls-options.ts'
import { verifyPeer } from '../identity/verify-peer.ts'
import { keepAliveMsDefault } from './tls-handshake.ts'
import { sendHandshakeStatus } from './handshake-status.ts'
import { KeyedLimit } from '../../../runtime/base/keyed-limit.ts'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Server, TLSSocket } from 'node:tls'
import type { HostPort } from '../node-address.ts'
import type { Refusals } from '../refusals.ts'
import type { SecureContexts } from './secure-contexts.ts'
import type { VerifiedPeer } from '../identity/verify-peer.ts'

/** Maximum concurrent handshakes. */
export const handshakesMax: number = 1_024
/** Nodes behind one NAT share this limit. */
export const handshakesPerAddressMax: number = 256
/** Connections per listener, authenticated or not. */
export const listenerConnectionsMax: number = 10_000
/** Connections that wait for the process to accept them. */
export const backlogMax: number = 511

export interface TlsListenerInit {
  readonly contexts: SecureContexts
  readonly refusals: Refusals
  /** Accepts a joining node, or returns false if full. Undefined if joining is disabled. */
  readonly receive: ((socket: TLSSocket, address: string) => boolean) | undefined
  /** Accepts a member and calls `welcome`, or returns false if full. */
  admit(socket: TLSSocket, proven: VerifiedPeer, welcome: () => void): boolean
}

type Remote = Pick<Socket, 'remoteAddress' | 'remotePort'>

/** A TLS socket over a plain stream has no address of its own, and Node.js has no public accessor for that stream. */
export function remoteOf(socket: TLSSocket): Remote {
  const { _handle: handle } = socket as { _handle?: { _parentWrap?: { stream?: Remote } } | null }
  return handle?.['_parentWrap']?.stream ?? socket
}

export class TlsListener {
  readonly #init: TlsListenerInit
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  /** The slot of each pending handshake, keyed by address and port. */
  readonly #pending = new Map<string, Disposable>()
  readonly #handshakes = new KeyedLimit(handshakesPerAddressMax)
  readonly #stopWatching: () => void
  #tunnels = 0

  constructor(init: TlsListenerInit) {
    this.#init = init
    const { contexts } = init
    const takesJoiners = init.receive !== undefined
    this.#server = createServer({
      ...contexts.server({ takesJoiners }),
      // OpenSSL would reject without giving the client a reason. `verifyPeer` rejects the same clients, with a status.
      rejectUnauthorized: false,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: keepAliveMsDefault,
    })
    this.#server.maxConnections = listenerConnectionsMax
    const renew = (): void => {
      this.#server.setSecureContext(contexts.server({ takesJoiners }))
      if (takesJoiners) this.#server.addContext(joinServerName, contexts.forJoiners())
    }
    if (takesJoiners) renew()
    this.#stopWatching = contexts.watch(renew)
    // Run the TLS server's own listener after the limit check, so that rejected connections cost no TLS work.
    const tlsHandlers = this.#server.listeners('connection')
    this.#server.removeAllListeners('connection')
    this.#server.on('connection', (socket: Socket) => {
      if (this.#beginHandshake(socket))
        for (const handshake of tlsHandlers) handshake.call(this.#server, socket)
    })
    this.#server.on('secureConnection', (socket) => this.#onSecureConnection(socket))
    this.#server.on('tlsClientError', (error, socket) => {
      init.refusals.add('handshake-failed', remoteOf(socket).remoteAddress ?? 'unknown', error)
      socket.destroy()
    })
    this.#server.on('drop', (from?: { remoteAddress?: string }) =>
      init.refusals.add('handshakes-full', from?.remoteAddress ?? 'unknown'),
    )
  }

  /** The bound port, or 0 if not listening. */
  get port(): number {
    const at = this.#server.address()
    return typeof at === 'object' && at !== null ? at.port : 0
  }

  async listen({ host, port }: HostPort): Promise<void> {
    await once(this.#server.listen({ host, port, backlog: backlogMax }), 'listening')
  }

  /** Runs the handshake over a stream that arrived elsewhere. */
  accept(stream: Duplex, remoteAddress: string): void {
    // Clients behind a proxy have no distinct ports, so a counter identifies the handshake.
    const remote: Remote = { remoteAddress, remotePort: (this.#tunnels++ % 65_535) + 1 }
    this.#server.emit('connection', Object.assign(stream, remote))
  }

  async close(): Promise<void> {
    this.#stopWatching()
    for (const socket of this.#sockets) socket.destroy()
    if (!this.#server.listening) return
    await new Promise((resolve) => this.#server.close(resolve))
  }

  /** Checks the handshake limits before any byte is read. */
  #beginHandshake(socket: Socket): boolean {
    const address = socket.remoteAddress ?? 'unknown'
    const slot = this.#pending.size < handshakesMax ? this.#handshakes.acquire(address) : undefined
    if (slot === undefined) {
      this.#init.refusals.add('handshakes-full', address)
      socket.destroy()
      return false
    }
    const key = `${address} ${socket.remotePort}`
    this.#pending.set(key, slot)
    this.#sockets.add(socket)
    socket.once('close', () => {
      this.#endHandshake(key)
      this.#sockets.delete(socket)
    })
    return true
  }

  /** Releases the slot of a completed or failed handshake. */
  #endHandshake(key: string): void {
    this.#pending.get(key)?.[Symbol.dispose]()
    this.#pending.delete(key)
  }

  #onSecureConnection(socket: TLSSocket): void {
    const { remoteAddress: address = 'unknown', remotePort } = remoteOf(socket)
    this.#endHandshake(`${address} ${remotePort}`)
    this.#sockets.add(socket)
    socket.once('close', () => this.#sockets.delete(socket))
    socket.on('error', ignored)
    if (socket.alpnProtocol === joinProtocol && this.#init.receive !== undefined) {
      if (this.#init.receive(socket, address)) return
      this.#init.refusals.add('foyer-full', address)
      socket.destroy()
      return
    }
    if (socket.alpnProtocol !== this.#init.contexts.protocol) {
      this.#init.refusals.add('protocol-unknown', address)
      socket.destroy()
      return
    }
    this.#admit(socket, address)
  }

  #admit(socket: TLSSocket, address: string): void {
    const { contexts, refusals } = this.#init
    try {
      const proven = verifyPeer(socket, contexts.check(undefined))
      if (this.#init.admit(socket, proven, () => sendHandshakeStatus(socket, 'welcome'))) return
      refusals.add('peer-connections-full', address)
      sendHandshakeStatus(socket, 'full')
    } catch (error) {
      refusals.add('peer-refused', address, error instanceof Error ? error : undefined)
      sendHandshakeStatus(socket, 'refused')
    }
  }
}

function ignored(): void {}
