// A libp2p TCP transport with mutual TLS directly on the socket, so encryption stays native and needs no negotiation.
import { networkInterfaces } from 'node:os'
import { serviceCapabilities, transportSymbol, TypedEventEmitter } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { ipPortToMultiaddr } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import { hostPort, isDirect, isWebSocket, peerOf } from '../node-address.ts'
import { TlsConnection } from './tls-connection.ts'
import { TlsListener, remoteOf } from './tls-listener.ts'
import { dialTls } from './tls-handshake.ts'
import { thrownError } from '../thrown-error.ts'
import { KeyedLimit } from '../../../runtime/base/keyed-limit.ts'
import type { TLSSocket } from 'node:tls'
import type {
  Connection,
  CreateListenerOptions,
  DialTransportOptions,
  Listener,
  ListenerEvents,
  Logger,
  MultiaddrConnection,
  StreamMuxerFactory,
  Transport,
  Upgrader,
  UpgraderWithoutEncryptionOptions,
} from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { VerifiedPeer } from '../identity/verify-peer.ts'
import type { JoinEndpoint } from '../join-endpoint.ts'
import type { Refusals } from '../refusals.ts'
import type { TunnelEndpoint } from '../websocket/tunnel-endpoint.ts'
import type { SecureContexts } from './secure-contexts.ts'
import type { ConnectionExpiry } from './connection-expiry.ts'

/** Inbound connections per peer. 48 are for mesh streams; the rest cover `main`, `bulk`, circuits and replacements. */
export const peerConnectionsMax: number = 64

export interface TlsTransportInit {
  readonly contexts: SecureContexts
  readonly clock: Clock
  readonly muxer: StreamMuxerFactory
  readonly refusals: Refusals
  readonly expiry: ConnectionExpiry
  /** Undefined if joining is disabled. */
  readonly joinEndpoint: JoinEndpoint | undefined
  /** The source of inbound WebSockets, if this node accepts them. */
  readonly tunnels?: TunnelEndpoint | undefined
  readonly log: Logger
}

/** Handles all direct connections, inbound and outbound. */
export class TlsTransport implements Transport {
  readonly [transportSymbol] = true
  readonly [serviceCapabilities]: string[] = ['@libp2p/transport']
  readonly init: TlsTransportInit
  readonly #inbound = new KeyedLimit(peerConnectionsMax)

  constructor(init: TlsTransportInit) {
    this.init = init
  }

  get [Symbol.toStringTag](): string {
    return 'troupe-tls'
  }

  listenFilter(addresses: Multiaddr[]): Multiaddr[] {
    return addresses.filter((address) => isDirect(address) || isWebSocket(address))
  }

  dialFilter(addresses: Multiaddr[]): Multiaddr[] {
    return addresses.filter((address) => isDirect(address) || isWebSocket(address))
  }

  async dial(address: Multiaddr, { signal, upgrader }: DialTransportOptions): Promise<Connection> {
    const { contexts, clock } = this.init
    const { socket, proven } = await dialTls(address, {
      contexts,
      clock,
      expected: peerOf(address),
      signal,
    })
    const secureConnection = this.#createConnection({ socket, proven, address, direction: 'outbound' })
    try {
      return await upgrader.upgradeOutbound(secureConnection, { ...this.#upgrade(proven), signal })
    } catch (error) {
      secureConnection.abort(thrownError(error))
      throw error
    }
  }

  createListener({ upgrader }: CreateListenerOptions): Listener {
    return new Libp2pListener(this.init, (inbound) => this.#admit(inbound, upgrader))
  }

  #admit({ socket, proven, welcome, signal }: InboundSocket, upgrader: Upgrader): boolean {
    const slot = this.#inbound.acquire(proven.peer)
    if (slot === undefined) return false
    socket.once('close', () => slot[Symbol.dispose]())
    welcome()
    const remote = remoteOf(socket)
    const tcp = ipPortToMultiaddr(remote.remoteAddress ?? '0.0.0.0', remote.remotePort ?? 0)
    const address = remote === socket ? tcp : tcp.encapsulate('/ws')
    const secureConnection = this.#createConnection({ socket, proven, address, direction: 'inbound' })
    void this.#upgradeInbound(secureConnection, upgrader, signal)
    return true
  }

  async #upgradeInbound(
    secureConnection: TlsConnection,
    upgrader: Upgrader,
    signal: AbortSignal,
  ): Promise<void> {
    try {
      await upgrader.upgradeInbound(secureConnection, { ...this.#upgrade(secureConnection.proven), signal })
    } catch (error) {
      const why = thrownError(error)
      this.init.refusals.add('upgrade-failed', secureConnection.remoteAddr.toString(), why)
      secureConnection.abort(why)
    }
  }

  #upgrade({ peer }: VerifiedPeer): Omit<UpgraderWithoutEncryptionOptions, 'signal'> {
    return {
      skipEncryption: true,
      skipProtection: true,
      remotePeer: peerIdFromString(peer),
      muxerFactory: this.init.muxer,
    }
  }

  #createConnection({ socket, proven, address, direction }: ConnectionInit): TlsConnection {
    const { clock, log, expiry } = this.init
    const secureConnection = new TlsConnection({
      socket,
      proven,
      clock,
      remoteAddr: address,
      direction,
      log: log.newScope(direction),
    })
    expiry.track(secureConnection)
    return secureConnection
  }
}

interface InboundSocket {
  readonly socket: TLSSocket
  readonly proven: VerifiedPeer
  /** Aborts the upgrade when the listener closes. */
  readonly signal: AbortSignal
  welcome(): void
}

interface ConnectionInit {
  readonly socket: TLSSocket
  readonly proven: VerifiedPeer
  readonly address: Multiaddr
  readonly direction: MultiaddrConnection['direction']
}

/** libp2p requires the base class. */
class Libp2pListener extends TypedEventEmitter<ListenerEvents> implements Listener {
  readonly #listener: TlsListener
  readonly #stop = new AbortController()
  readonly #init: TlsTransportInit
  #address: Multiaddr | undefined

  constructor(init: TlsTransportInit, admit: (admission: InboundSocket) => boolean) {
    super()
    this.#init = init
    const { contexts, refusals, joinEndpoint } = init
    const { signal } = this.#stop
    this.#listener = new TlsListener({
      contexts,
      refusals,
      receive: joinEndpoint === undefined ? undefined : (socket, from) => joinEndpoint.receive(socket, from),
      admit: (socket, proven, welcome) => admit({ socket, proven, welcome, signal }),
    })
  }

  async listen(address: Multiaddr): Promise<void> {
    this.#address = address
    await (isWebSocket(address) ? this.#serveTunnels() : this.#listener.listen(hostPort(address)))
    this.safeDispatchEvent('listening')
  }

  async #serveTunnels(): Promise<void> {
    const { acceptTunnel } = await import('../websocket/tunnel.ts')
    const { tunnels, clock } = this.#init
    tunnels?.serveTunnels((upgrade) => {
      if (this.#stop.signal.aborted) upgrade.connection.destroy()
      else acceptTunnel(upgrade, clock, (stream) => this.#listener.accept(stream, upgrade.from))
    })
  }

  getAddrs(): Multiaddr[] {
    return this.#address === undefined || this.#listener.port === 0
      ? []
      : ownAddresses(hostPort(this.#address).host, this.#listener.port)
  }

  updateAnnounceAddrs(): void {}

  async close(): Promise<void> {
    this.#stop.abort(new Error('the listener is closing'))
    await this.#listener.close()
    this.safeDispatchEvent('close')
  }
}

/** Expands a wildcard host to this machine's addresses, using loopback only if there is no other. */
function ownAddresses(host: string, port: number): Multiaddr[] {
  const family = host.includes(':') ? 'ip6' : 'ip4'
  const isAny = host === '0.0.0.0' || host === '::'
  return (isAny ? machineHosts(family) : [host]).map((own) => multiaddr(`/${family}/${own}/tcp/${port}`))
}

function machineHosts(family: 'ip4' | 'ip6'): string[] {
  const all = Object.values(networkInterfaces()).flatMap((one) => one ?? [])
  const same = all.filter(
    (one) => one.family === (family === 'ip4' ? 'IPv4' : 'IPv6') && !one.address.startsWith('fe80:'),
  )
  const outside = same.filter(({ internal }) => !internal)
  return (outside.length === 0 ? same : outside).map(({ address }) => address)
}
