// The transport between nodes: js-libp2p streams, authenticated and encrypted with the cluster's certificates.
import { invariant } from '../../runtime/invariant.ts'
import { within } from './cancellation.ts'
import { carrierOf } from './carrier.ts'
import { askBack, backMsMax, ConnectBack, connectBackProtocol, questionsMax } from './connect-back.ts'
import { Dialling } from './dialling.ts'
import { Foyer } from './foyer.ts'
import { MuxedStream } from './muxed-stream.ts'
import {
  announceAddress,
  isDirect,
  isRelayed,
  listenAddress,
  relayAddress,
  unusable,
  withPeer,
} from './node-address.ts'
import { protocols, purposeStreamsMax } from './purpose-protocols.ts'
import { Refusals } from './refusals.ts'
import { RelaySeats } from './relay-seats.ts'
import { relayBytesPerSecondDefault } from './relay-quota.ts'
import { SecureContexts } from './secure-contexts.ts'
import { makeStack } from './stack.ts'
import { Tenures } from './tenures.ts'
import { thrownError } from './thrown-error.ts'
import type { Connection, Stream } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { CancelSignal } from '../../runtime/cancel-signal.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { Random } from '../../runtime/random.ts'
import type {
  DialTarget,
  PeerId,
  PeerStream,
  Purpose,
  Transport,
  TransportListener,
} from '../../runtime/transport.ts'
import type { CredentialSource } from './credentials.ts'
import type { NeighbourListener } from './neighbour-listener.ts'
import type { Neighbours } from './neighbours.ts'
import type { Refusal, RefusalReason } from './refusals.ts'
import type { Stack } from './stack.ts'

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
  /** Advertised addresses, if different from the listen addresses. */
  readonly announce?: readonly string[] | undefined
  /** Relay addresses with peer ids. Two are used at a time. */
  readonly relays?: readonly string[] | undefined
  /** Whether it relays for others. Default false. */
  readonly isRelay?: boolean | undefined
  /** Default 67,108,864 for each peer. */
  readonly relayBytesPerSecond?: number | undefined
  /** Whether to accept joining nodes, as `foyer` streams with peer `''`. Default false. */
  readonly takesGuests?: boolean | undefined
  /** Enables mDNS discovery and receives its results. */
  readonly found?: NeighbourListener | undefined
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
    refused: (error) => options.untrusted?.(error),
  })
  const foyer = options.takesGuests === true ? new Foyer(clock, refusals) : undefined
  const stack = await makeStack({
    identityKey: credentials.identityKey,
    announce: plan.announce.map(String),
    contexts,
    clock,
    refusals,
    tenures: new Tenures(contexts, clock, refusals),
    foyer,
    relayBytesPerSecond:
      options.isRelay === true ? (options.relayBytesPerSecond ?? relayBytesPerSecondDefault) : undefined,
  })
  await stack.node.start()
  const transport = new NodeTransport({ options, plan, refusals, contexts, foyer, stack })
  foyer?.listen((stream) => transport.open(stream))
  return transport
}

interface AddressPlan {
  readonly listen: readonly Multiaddr[]
  readonly announce: readonly Multiaddr[]
  readonly relays: readonly Multiaddr[]
}

interface Parts {
  readonly options: Libp2pTransportOptions
  readonly plan: AddressPlan
  readonly refusals: Refusals
  readonly contexts: SecureContexts
  readonly foyer: Foyer | undefined
  readonly stack: Stack
}

class NodeTransport implements Libp2pTransport {
  readonly peer: PeerId
  readonly #parts: Parts
  readonly #connections = new WeakMap<PeerStream, Connection>()
  readonly #streams = new Set<PeerStream>()
  readonly #leaving = new Map<PeerStream, () => void>()
  readonly #seats: RelaySeats
  readonly #dialling: Dialling
  #neighbours: Neighbours | undefined
  #listener: TransportListener | undefined
  #isClosed = false

  constructor(parts: Parts) {
    const { stack, plan, options } = parts
    this.#parts = parts
    this.peer = stack.node.peerId.toString()
    this.#dialling = new Dialling(stack, options.clock, this.#adopt.bind(this))
    this.#seats = new RelaySeats({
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
    const { plan } = this.#parts
    const direct = plan.announce.length > 0 ? plan.announce : this.#ownAddresses()
    return [...direct.map((address) => withPeer(address, this.peer)), ...this.#seats.addresses].map(String)
  }

  get refusals(): ReadonlyMap<RefusalReason, number> {
    return this.#parts.refusals.counts
  }

  async listen(listener: TransportListener): Promise<void> {
    invariant(this.#listener === undefined, 'Transport.listen was called twice')
    this.#listener = listener
    const { stack, plan, options } = this.#parts
    await this.#answer()
    for (const address of plan.listen) await this.#listenAt(address)
    // libp2p advertises a public address only once it is confirmed, but a relay must send its addresses with each
    // reservation.
    for (const address of options.isRelay === true ? this.#ownAddresses() : []) {
      stack.components.addressManager.confirmObservedAddr(address, { type: 'transport' })
    }
    await this.#seats.start()
    await this.#lookAround()
  }

  /** Imports mDNS only if discovery is enabled. */
  async #lookAround(): Promise<void> {
    const { options, stack, contexts } = this.#parts
    if (options.found === undefined) return
    const { Neighbours: NeighboursClass } = await import('./neighbours.ts')
    if (this.#isClosed) return
    this.#neighbours = new NeighboursClass(stack.components, contexts.cluster, options.found)
    await this.#neighbours.start()
  }

  async dial(target: DialTarget, purpose: Purpose, signal: CancelSignal): Promise<PeerStream> {
    return await this.#dialling.dial(target, purpose, signal)
  }

  async connectBack(stream: PeerStream, signal: CancelSignal): Promise<boolean> {
    const connection = this.#connections.get(stream)
    const addresses = this.addresses.filter((address) => !address.includes('/p2p-circuit'))
    if (connection === undefined || addresses.length === 0) return false
    const { clock } = this.#parts.options
    try {
      return await within({ clock, limitMs: backMsMax, outer: signal }, async (limit) => {
        const asked = await connection.newStream(connectBackProtocol, {
          signal: limit,
          runOnLimitedConnection: true,
        })
        return await askBack(asked, { purpose: stream.purpose, addresses }, limit)
      })
    } catch {
      return false
    }
  }

  certificateEndsMs(stream: PeerStream): number | undefined {
    const connection = this.#connections.get(stream)
    return connection === undefined ? undefined : carrierOf(connection).proven.endsMs
  }

  drop(peer: PeerId, why: Error): void {
    for (const connection of this.#parts.stack.node.getConnections()) {
      if (connection.remotePeer.toString() === peer) connection.abort(why)
    }
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    const { foyer, contexts, stack } = this.#parts
    this.#seats.close()
    foyer?.close()
    await this.#neighbours?.stop()
    const ended = [...this.#streams].map(
      async (stream) => await new Promise<void>((resolve) => this.#leave(stream, resolve)),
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

  #leave(stream: PeerStream, done: () => void): void {
    this.#leaving.set(stream, done)
    stream.close()
  }

  #ownAddresses(): Multiaddr[] {
    return this.#parts.stack.components.transportManager.getAddrs().filter((address) => isDirect(address))
  }

  async #listenAt(address: Multiaddr): Promise<void> {
    try {
      await this.#parts.stack.components.transportManager.listen([address])
    } catch (error) {
      throw unusable('listen at', address.toString(), 'the address is not local or is already in use', error)
    }
  }

  /** Registers the handlers for inbound streams. */
  async #answer(): Promise<void> {
    const { stack, options } = this.#parts
    const limits = {
      maxInboundStreams: purposeStreamsMax,
      maxOutboundStreams: purposeStreamsMax,
      runOnLimitedConnection: true,
    }
    for (const purpose of ['main', 'bulk', 'foyer'] as const) {
      await stack.node.handle(
        protocols[purpose],
        (stream, connection) => this.open(this.#adopt(stream, connection, purpose)),
        limits,
      )
    }
    const back = new ConnectBack({
      clock: options.clock,
      dial: async (target, purpose, signal) => this.open(await this.dial(target, purpose, signal)),
    })
    await stack.node.handle(
      connectBackProtocol,
      (stream, connection) => {
        void back.answer(stream, connection)
      },
      { maxInboundStreams: questionsMax, maxOutboundStreams: questionsMax, runOnLimitedConnection: true },
    )
  }

  #adopt(stream: Stream, connection: Connection, purpose: Purpose): PeerStream {
    const adopted: PeerStream = new MuxedStream({
      stream,
      carrier: carrierOf(connection),
      clock: this.#parts.options.clock,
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
    this.#leaving.get(stream)?.()
    this.#leaving.delete(stream)
    if (connection.streams.some(({ status }) => status === 'open')) return
    void connection.close().catch((error: unknown) => {
      connection.abort(thrownError(error))
    })
  }
}

function readAddresses({ listen = [], announce = [], relays = [] }: Libp2pTransportOptions): AddressPlan {
  if (relays.length > relaysMax)
    throw unusable(
      'use the relays',
      relays.join(' '),
      `${relays.length} relays exceed the limit of ${relaysMax}`,
    )
  return {
    listen: listen.map(listenAddress),
    announce: announce.map(announceAddress),
    relays: relays.map(relayAddress),
  }
}
