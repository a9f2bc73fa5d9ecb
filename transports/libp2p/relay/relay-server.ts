// libp2p's relay server for cluster members, with a rate limit per peer and limits on buffered data.
import { AsyncLocalStorage } from 'node:async_hooks'
import { circuitRelayServer } from '@libp2p/circuit-relay-v2'
import { secureConnectionOf } from '../secure-connection.ts'
import { withOverrides } from '../components.ts'
import { CircuitBuffers } from './circuit-buffers.ts'
import { relayConnections } from './relay-connections.ts'
import type { Connection, Stream } from '@libp2p/interface'
import type { Components, ConnectionManager } from '../components.ts'
import type { Refusals } from '../refusals.ts'
import type { RelayQuota } from './relay-quota.ts'

/** Nodes that are reached through this relay. */
export const reservationsMax: number = 1_000
/** Reservation lifetime. Nodes renew before expiry. */
export const reservationMsDefault: number = 86_400_000
/** Timeout for a hop request. */
export const hopMsMax: number = 10_000
/** Circuits in each direction on one connection. */
export const relayedCircuitsMax: number = 1_024
/** Buffer limit of a circuit: twice the most that a session's credit allows. */
export const circuitBytesMax: number = 16_777_216

export interface RelayServerInit {
  readonly refusals: Refusals
  readonly quota: RelayQuota
}

interface Side {
  readonly stream: Stream
  readonly connection: Connection
}

export function relayServer(
  components: Components,
  init: RelayServerInit,
): ReturnType<ReturnType<typeof circuitRelayServer>> {
  const limiter = new CircuitLimiter(init)
  const make = circuitRelayServer({
    hopTimeout: hopMsMax,
    maxInboundHopStreams: relayedCircuitsMax,
    maxOutboundHopStreams: relayedCircuitsMax,
    maxOutboundStopStreams: relayedCircuitsMax,
    reservations: {
      applyDefaultLimit: false,
      maxReservations: reservationsMax,
      reservationTtl: reservationMsDefault,
    },
  })
  return make(
    withOverrides(components, {
      registrar: limiter.registrar(components.registrar),
      connectionManager: limiter.connections(relayConnections(components)),
    }),
  )
}

type Registrar = Components['registrar']

/**
 * libp2p pipes a circuit's two streams through an unbounded queue and offers no hook. This intercepts both as they
 * open: the inbound stream in the protocol handler, and the outbound one in that handler's async context.
 */
class CircuitLimiter {
  readonly #init: RelayServerInit
  readonly #buffers = new CircuitBuffers()
  readonly #first = new AsyncLocalStorage<Side>()

  constructor(init: RelayServerInit) {
    this.#init = init
  }

  registrar(real: Registrar): Registrar {
    const view: Pick<Registrar, 'handle' | 'unhandle'> = {
      handle: async (protocol, handler, options) =>
        await real.handle(
          protocol,
          async (stream, connection) =>
            await this.#first.run({ stream, connection }, async () => await handler(stream, connection)),
          options,
        ),
      unhandle: async (protocol, options) => await real.unhandle(protocol, options),
    }
    return Object.assign(Object.create(real) as Registrar, view)
  }

  connections(real: ConnectionManager): ConnectionManager {
    const getConnections: ConnectionManager['getConnections'] = (peer) =>
      real.getConnections(peer).map((connection) => this.#intercept(connection))
    return Object.assign(Object.create(real) as ConnectionManager, { getConnections })
  }

  #intercept(connection: Connection): Connection {
    const newStream: Connection['newStream'] = async (protocols, options) => {
      const stream = await connection.newStream(protocols, options)
      const first = this.#first.getStore()
      if (first !== undefined) this.#join(first, { stream, connection })
      return stream
    }
    return Object.assign(Object.create(connection) as Connection, { newStream })
  }

  #join(one: Side, other: Side): void {
    const cut = (error: Error): void => {
      this.#init.refusals.add('relay-overrun', one.connection.remoteAddr.toString(), error)
      one.stream.abort(error)
      other.stream.abort(error)
    }
    this.#watch(one, other.stream, cut)
    this.#watch(other, one.stream, cut)
  }

  #watch({ stream, connection }: Side, to: Stream, cut: (error: Error) => void): void {
    const secureConnection = secureConnectionOf(connection)
    let waitingBytes = 0
    const send = to.send.bind(to)
    to.send = (data) => {
      waitingBytes -= data.byteLength
      return send(data)
    }
    const buffer = { bytes: () => waitingBytes + to.writeBufferLength, cut }
    if (to.status === 'open') this.#buffers.add(buffer)
    to.addEventListener('close', () => this.#buffers.delete(buffer))
    stream.addEventListener('message', ({ data }) => {
      waitingBytes += data.byteLength
      this.#init.quota.take(secureConnection, data.byteLength)
      if (buffer.bytes() <= circuitBytesMax) this.#buffers.received(data.byteLength)
      else cut(new Error(`more than ${circuitBytesMax} bytes are buffered in a circuit`))
    })
  }
}
