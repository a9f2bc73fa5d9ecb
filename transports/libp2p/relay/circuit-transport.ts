// libp2p's circuit relay transport, restricted to the configured relays.
import { circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { serviceCapabilities, start, stop, transportSymbol } from '@libp2p/interface'
import { isRelayed } from '../node-address.ts'
import { withOverrides } from '../components.ts'
import { relayConnections } from './relay-connections.ts'
import type {
  Connection,
  CreateListenerOptions,
  DialTransportOptions,
  Listener,
  Transport,
} from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Components } from '../components.ts'

/** Circuits in each direction on one relay connection. */
export const circuitsMax: number = 1_024
/** How long a relay may take to answer. */
export const reservationMsMax: number = 5_000
/** Limits on concurrent and queued reservation requests. */
export const reservationsAtOnceMax: number = 4
export const reservationsWaitingMax: number = 64

/** Wraps libp2p's transport so that it needs no relay discovery service and makes no reservations by itself. */
export class CircuitTransport implements Transport {
  readonly [transportSymbol] = true
  readonly [serviceCapabilities]: string[] = ['@libp2p/transport']
  readonly #inner: Transport

  constructor(components: Components) {
    const make = circuitRelayTransport({
      maxInboundStopStreams: circuitsMax,
      maxOutboundStopStreams: circuitsMax,
      reservationConcurrency: reservationsAtOnceMax,
      maxReservationQueueLength: reservationsWaitingMax,
      reservationCompletionTimeout: reservationMsMax,
    })
    this.#inner = make(withOverrides(components, { connectionManager: relayConnections(components) }))
  }

  get [Symbol.toStringTag](): string {
    return 'troupe-circuit'
  }

  async start(): Promise<void> {
    await start(this.#inner)
  }

  async stop(): Promise<void> {
    await stop(this.#inner)
  }

  async dial(address: Multiaddr, options: DialTransportOptions): Promise<Connection> {
    return await this.#inner.dial(address, options)
  }

  createListener(options: CreateListenerOptions): Listener {
    return this.#inner.createListener(options)
  }

  /** Only `RelayReservations` listens through a relay. */
  listenFilter(): Multiaddr[] {
    return []
  }

  dialFilter(addresses: Multiaddr[]): Multiaddr[] {
    return addresses.filter((address) => isRelayed(address))
  }
}
