// The transport between nodes: js-libp2p streams, authenticated and encrypted with the cluster's certificates.
import { invariant } from '../../runtime/base/invariant.ts'
import { withTimeout } from './cancellation.ts'
import { secureConnectionOf } from './secure-connection.ts'
import {
  requestConnectBack,
  backMsMax,
  ConnectBackServer,
  connectBackProtocol,
  connectBacksMax,
} from './relay/connect-back.ts'
import { Dialer } from './dialer.ts'
import { JoinEndpoint } from './join-endpoint.ts'
import { MuxedStream } from './muxed-stream.ts'
import {
  announceAddress,
  isDirect,
  isRelayed,
  isWebSocket,
  listenAddress,
  relayAddress,
  unusable,
  withPeer,
} from './node-address.ts'
import { protocols, purposeStreamsMax } from './purpose-protocols.ts'
import { Refusals } from './refusals.ts'
import { RelayReservations } from './relay/relay-reservations.ts'
import { relayBytesPerSecondDefault, RelayQuota } from './relay/relay-quota.ts'
import { SecureContexts } from './tls/secure-contexts.ts'
import { makeStack } from './stack.ts'
import { ConnectionExpiry } from './tls/connection-expiry.ts'
import { secureTunnel } from './tls/tunnel-tls.ts'
import { thrownError } from './thrown-error.ts'
import type { Connection, Stream } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type {
  DialTarget,
  PeerId,
  PeerStream,
  Purpose,
  Transport,
  TransportListener,
} from '../../runtime/contracts/transport.ts'
import type { CredentialSource } from './credentials.ts'
import type { DiscoveryListener } from './discovery-listener.ts'
import type { MdnsDiscovery } from './mdns-discovery.ts'
import type { Refusal, RefusalReason } from './refusals.ts'
import type { Stack } from './stack.ts'
import type { TunnelEndpoint } from './websocket/tunnel-endpoint.ts'

/** Maximum configured relays. */
export const relaysMax: number = 8

export interface Libp2pTransportOptions {
  /** Required: the transport has no unauthenticated mode. */
  readonly credentials: CredentialSource
  readonly clock: Clock
  readonly random: Random
  /**
   * Listen addresses such as `/ip4/0.0.0.0/tcp/4001`; port 0 picks a free port. Default none: the node only dials
   * or is reached through a relay.
   */
  readonly listen?: readonly string[] | undefined
  /** Advertised addresses. TCP addresses replace the listen addresses, and WebSocket addresses add to them. */
  readonly announce?: readonly string[] | undefined
  /** Required with a WebSocket address in `announce`, and unused without one. */
  readonly tunnels?: TunnelEndpoint | undefined
  /** Relay addresses with peer ids. Two are used at a time. */
  readonly relays?: readonly string[] | undefined
  /** Whether it relays for others. Default false. */
  readonly isRelay?: boolean | undefined
  /** Default 67,108,864 for each peer. */
  readonly relayBytesPerSecond?: number | undefined
  /** Whether to accept joining nodes, as `foyer` streams with peer `''`. Default false. */
  readonly takesGuests?: boolean | undefined
  /** Makes and accepts connections only with transports that have this too. Default false. */
  readonly isApart?: boolean | undefined
  /** Enables mDNS discovery and receives its results. */
  readonly found?: DiscoveryListener | undefined
  readonly refused?: ((refusal: Refusal) => void) | undefined
  /** Called when new credentials are unusable. The previous ones stay in use. */
  readonly untrusted?: ((error: Error) => void) | undefined
}

/** `Transport` plus libp2p-specific operations. */
export interface Libp2pTransport extends Transport {
  /** Rejection counts by reason. */
  readonly refusals: ReadonlyMap<RefusalReason, number>
  /**
   * Asks the peer of a relayed stream to dial this node directly, with the same purpose. On success, returns true
   * and both sides get the new stream through `opened`. The relayed stream stays open.
   */
  connectBack(stream: PeerStream, signal: CancelSignal): Promise<boolean>
  /** Expiry of the peer's certificate, in milliseconds since 1970. The stream closes by then. */
  certificateEndsMs(stream: PeerStream): number | undefined
  /** Aborts all connections to a removed or unresponsive peer, including relay reservations. Either side may redial. */
  drop(peer: PeerId, why: Error): void
}

/**
 * Opens the transport. It can dial immediately and accepts streams after `listen`.
 * @throws {Fault} `address-unusable`
 */
export async function openLibp2pTransport(options: Libp2pTransportOptions): Promise<Libp2pTransport> {
  const plan = readAddresses(options)
  const refusals = new Refusals(options.refused)
  const { clock, credentials } = options
  const contexts = new SecureContexts({
    source: credentials,
    clock,
    isApart: options.isApart,
    refused: (error) => options.untrusted?.(error),
  })
  const joinEndpoint = options.takesGuests === true ? new JoinEndpoint(clock, refusals) : undefined
  const expiry = new ConnectionExpiry(contexts, clock, refusals)
  const relayQuota = new RelayQuota(clock, options.relayBytesPerSecond ?? relayBytesPerSecondDefault)
  const stack = await makeStack({
    identityKey: credentials.identityKey,
    announce: plan.announce.map(String),
    contexts,
    clock,
    refusals,
    expiry,
    joinEndpoint,
    tunnels: options.tunnels,
    relayQuota: options.isRelay === true ? relayQuota : undefined,
  })
  await stack.node.start()
  const transport = new NodeTransport({
    options,
    plan,
    refusals,
    contexts,
    expiry,
    joinEndpoint,
    relayQuota,
    stack,
  })
  joinEndpoint?.listen((stream) => transport.open(stream))
  return transport
}

interface AddressPlan {
  readonly listen: readonly Multiaddr[]
  readonly announce: readonly Multiaddr[]
  readonly webSockets: readonly Multiaddr[]
  readonly relays: readonly Multiaddr[]
}

interface Parts {
  readonly options: Libp2pTransportOptions
  readonly plan: AddressPlan
  readonly refusals: Refusals
  readonly contexts: SecureContexts
  readonly expiry: ConnectionExpiry
  readonly joinEndpoint: JoinEndpoint | undefined
  readonly relayQuota: RelayQuota
  readonly stack: Stack
}

class NodeTransport implements Libp2pTransport {
  readonly peer: PeerId
  readonly #deps: Parts
  readonly #connections = new WeakMap<PeerStream, Connection>()
  readonly #streams = new Set<PeerStream>()
  readonly #closing = new Map<PeerStream, () => void>()
  readonly #reservations: RelayReservations
  readonly #dialer: Dialer
  #discovery: MdnsDiscovery | undefined
  #listener: TransportListener | undefined
  #isClosed = false

  constructor(deps: Parts) {
    const { stack, plan, options } = deps
    this.#deps = deps
    this.peer = stack.node.peerId.toString()
    this.#dialer = new Dialer(stack, options.clock, this.#adopt.bind(this))
    this.#reservations = new RelayReservations({
      circuits: stack.circuits,
      upgrader: stack.components.upgrader,
      relays: plan.relays,
      self: this.peer,
      clock: options.clock,
      random: options.random,
      changed: () => this.#listener?.readdressed(),
    })
  }

  get addresses(): readonly string[] {
    const { plan } = this.#deps
    const direct = plan.announce.length > 0 ? plan.announce : this.#ownAddresses()
    return [
      ...[...direct, ...plan.webSockets].map((address) => withPeer(address, this.peer)),
      ...this.#reservations.addresses,
    ].map(String)
  }

  get circuitTraffic(): Transport['circuitTraffic'] {
    return this.#deps.relayQuota.traffic
  }

  get refusals(): ReadonlyMap<RefusalReason, number> {
    return this.#deps.refusals.counts
  }

  async listen(listener: TransportListener): Promise<void> {
    invariant(this.#listener === undefined, 'Transport.listen was called twice')
    this.#listener = listener
    const { stack, plan, options } = this.#deps
    await this.#registerHandlers()
    for (const address of [...plan.listen, ...plan.webSockets.slice(0, 1)]) await this.#listenAt(address)
    // libp2p advertises a public address only once it is confirmed, but a relay must send its addresses with each
    // reservation.
    for (const address of options.isRelay === true ? this.#ownAddresses() : []) {
      stack.components.addressManager.confirmObservedAddr(address, { type: 'transport' })
    }
    await this.#reservations.start()
    await this.#startDiscovery()
  }

  /** Imports mDNS only if discovery is enabled. */
  async #startDiscovery(): Promise<void> {
    const { options, stack, contexts } = this.#deps
    if (options.found === undefined) return
    const { mdnsDiscovery } = await import('./mdns-discovery.ts')
    if (this.#isClosed) return
    this.#discovery = mdnsDiscovery(stack.components, contexts.cluster, options.found)
    await this.#discovery.start()
  }

  async dial(target: DialTarget, purpose: Purpose, signal: CancelSignal): Promise<PeerStream> {
    return await this.#dialer.dial(target, purpose, signal)
  }

  async secure(stream: PeerStream, signal: CancelSignal): Promise<PeerStream> {
    const { contexts, expiry, options } = this.#deps
    return await secureTunnel(stream, { contexts, expiry, clock: options.clock }, signal)
  }

  async connectBack(stream: PeerStream, signal: CancelSignal): Promise<boolean> {
    const connection = this.#connections.get(stream)
    const addresses = this.addresses.filter((address) => !address.includes('/p2p-circuit'))
    if (connection === undefined || addresses.length === 0) return false
    const { clock } = this.#deps.options
    try {
      return await withTimeout({ clock, limitMs: backMsMax, outer: signal }, async (limit) => {
        const asked = await connection.newStream(connectBackProtocol, {
          signal: limit,
          runOnLimitedConnection: true,
        })
        return await requestConnectBack(asked, { purpose: stream.purpose, addresses }, limit)
      })
    } catch {
      return false
    }
  }

  certificateEndsMs(stream: PeerStream): number | undefined {
    const connection = this.#connections.get(stream)
    return connection === undefined ? undefined : secureConnectionOf(connection).proven.endsMs
  }

  drop(peer: PeerId, why: Error): void {
    for (const connection of this.#deps.stack.node.getConnections()) {
      if (connection.remotePeer.toString() === peer) connection.abort(why)
    }
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    const { joinEndpoint, contexts, stack } = this.#deps
    this.#reservations.close()
    joinEndpoint?.close()
    await this.#discovery?.stop()
    const ended = [...this.#streams].map(
      async (stream) => await new Promise<void>((resolve) => this.#closeStream(stream, resolve)),
    )
    await Promise.all(ended)
    await stack.node.stop()
    contexts.close()
  }

  /** Passes a stream to the listener. */
  open(stream: PeerStream): void {
    if (this.#listener === undefined || this.#isClosed) stream.abort(new Error('the node is not listening'))
    else this.#listener.opened(stream)
  }

  #closeStream(stream: PeerStream, done: () => void): void {
    this.#closing.set(stream, done)
    stream.close()
  }

  #ownAddresses(): Multiaddr[] {
    return this.#deps.stack.components.transportManager.getAddrs().filter((address) => isDirect(address))
  }

  async #listenAt(address: Multiaddr): Promise<void> {
    try {
      await this.#deps.stack.components.transportManager.listen([address])
    } catch (error) {
      throw unusable('listen at', address.toString(), 'the address is not local or is already in use', error)
    }
  }

  /** Registers the handlers for inbound streams. */
  async #registerHandlers(): Promise<void> {
    const { stack, options } = this.#deps
    const limits = {
      maxInboundStreams: purposeStreamsMax,
      maxOutboundStreams: purposeStreamsMax,
      runOnLimitedConnection: true,
    }
    for (const purpose of ['main', 'bulk', 'foyer', 'mesh'] as const) {
      await stack.node.handle(
        protocols[purpose],
        (stream, connection) => this.open(this.#adopt(stream, connection, purpose)),
        limits,
      )
    }
    const back = new ConnectBackServer({
      clock: options.clock,
      dial: async (target, purpose, signal) => this.open(await this.dial(target, purpose, signal)),
    })
    await stack.node.handle(
      connectBackProtocol,
      (stream, connection) => {
        void back.handle(stream, connection)
      },
      {
        maxInboundStreams: connectBacksMax,
        maxOutboundStreams: connectBacksMax,
        runOnLimitedConnection: true,
      },
    )
  }

  #adopt(stream: Stream, connection: Connection, purpose: Purpose): PeerStream {
    const adopted: PeerStream = new MuxedStream({
      stream,
      connection: secureConnectionOf(connection),
      clock: this.#deps.options.clock,
      peer: connection.remotePeer.toString(),
      purpose,
      isDialled: stream.direction === 'outbound',
      way: isRelayed(connection.remoteAddr) ? 'relayed' : 'direct',
      address: connection.remoteAddr.toString(),
      ended: () => this.#ended(adopted, connection),
    })
    this.#streams.add(adopted)
    this.#connections.set(adopted, connection)
    return adopted
  }

  /** Closes the connection after its last stream. The peer does the same. */
  #ended(stream: PeerStream, connection: Connection): void {
    this.#streams.delete(stream)
    this.#closing.get(stream)?.()
    this.#closing.delete(stream)
    if (connection.streams.some(({ status }) => status === 'open')) return
    void connection.close().catch((error: unknown) => {
      connection.abort(thrownError(error))
    })
  }
}

function readAddresses({
  listen = [],
  announce = [],
  relays = [],
  tunnels,
}: Libp2pTransportOptions): AddressPlan {
  if (relays.length > relaysMax)
    throw unusable(
      'use the relays',
      relays.join(' '),
      `${relays.length} relays exceed the limit of ${relaysMax}`,
    )
  const announced = announce.map(announceAddress)
  const webSockets = announced.filter((address) => isWebSocket(address))
  if (webSockets.length > 0 && tunnels === undefined)
    throw unusable('announce', String(webSockets[0]), 'only a node run by "troupe serve" accepts WebSockets')
  return {
    listen: listen.map(listenAddress),
    announce: announced.filter((address) => isDirect(address)),
    webSockets,
    relays: relays.map(relayAddress),
  }
}
