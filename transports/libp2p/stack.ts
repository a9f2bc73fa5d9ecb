// Configures js-libp2p with explicit limits and with Troupe's TLS as its only encryption.
import { privateKeyFromProtobuf } from '@libp2p/crypto/keys'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { invariant } from '../../runtime/base/invariant.ts'
import { CircuitTransport } from './relay/circuit-transport.ts'
import { relayServer } from './relay/relay-server.ts'
import { TlsEncrypter } from './tls/tls-encrypter.ts'
import { TlsTransport } from './tls/tls-transport.ts'
import type { Libp2p, Logger, StreamMuxerFactory, Transport } from '@libp2p/interface'
import type { ConnectionManagerInit } from 'libp2p'
import type { Components } from './components.ts'
import type { RelayQuota } from './relay/relay-quota.ts'
import type { TlsTransportInit } from './tls/tls-transport.ts'

/** Streams of one connection, from each side. Only connections to a relay have more than two. */
export const connectionStreamsMax: number = 1_024
/** Initial and maximum flow-control window of a stream. */
export const windowBytesDefault: number = 262_144
export const windowBytesMax: number = 4_194_304
/** Read buffer limit. Twice the window, or a waiting stream would be reset. */
export const unreadBytesMax: number = 8_388_608
/** Write buffer limit per stream. Troupe's writers stay far below it; it bounds a relay's queue. */
export const queuedBytesMax: number = 16_777_216
/** Streams that may arrive before libp2p attaches its handler. */
export const earlyStreamsMax: number = 64
/** A node's connections to and from other nodes. */
export const connectionsMax: number = 10_000
/** Limits on pending inbound and outbound connections. */
export const incomingConnectionsMax: number = 1_024
export const dialsMax: number = 256
export const dialQueueMax: number = 10_000
/** Addresses of one peer that libp2p tries by itself, for relays only. */
export const relayAddressesMax: number = 32
export const dialMsMax: number = 10_000
export const addressMsMax: number = 5_000
/** Timeouts for the connection upgrade and for protocol negotiation. */
export const upgradeMsMax: number = 10_000
export const protocolMsMax: number = 5_000
/** How long a connection may take to close before it is cut. */
export const connectionCloseMsMax: number = 1_000
export interface StackInit extends Omit<TlsTransportInit, 'muxer' | 'log'> {
  readonly identityKey: Uint8Array
  /** Advertised addresses. If empty, the listen addresses are used. */
  readonly announce: readonly string[]
  /** Relay quota per peer; undefined if this node is not a relay. */
  readonly relayQuota: RelayQuota | undefined
}

export interface Stack {
  readonly node: Libp2p
  readonly components: Components
  readonly circuits: Transport
}

/** Creates a libp2p node that is neither started nor listening. */
export async function makeStack(init: StackInit): Promise<Stack> {
  const muxer = makeMuxer()
  const { relayQuota } = init
  let circuits: Transport | undefined
  let components: Components | undefined
  const node = await createLibp2p({
    start: false,
    privateKey: privateKeyFromProtobuf(init.identityKey),
    addresses: { listen: [], announce: [...init.announce] },
    transports: [
      (inner: LoggerHolder) =>
        new TlsTransport({ ...init, muxer, log: inner.logger.forComponent('troupe:tls') }),
      // libp2p passes more components to a transport than its type declares.
      (inner) => (circuits = new CircuitTransport(inner as unknown as Components)),
    ],
    connectionEncrypters: [() => new TlsEncrypter({ ...init, muxer })],
    streamMuxers: [() => muxer],
    connectionMonitor: { enabled: false },
    connectionManager,
    services: {
      inside: (inner: Components) => {
        components = inner
        return {}
      },
      ...(relayQuota === undefined
        ? {}
        : {
            relay: (inner: Components) => relayServer(inner, { ...init, quota: relayQuota }),
          }),
    },
  })
  invariant(components !== undefined && circuits !== undefined, 'libp2p did not initialize its components')
  return { node, components, circuits }
}

interface LoggerHolder {
  readonly logger: { forComponent(name: string): Logger }
}

const connectionManager: ConnectionManagerInit = {
  maxConnections: connectionsMax,
  inboundConnectionThreshold: Infinity,
  maxIncomingPendingConnections: incomingConnectionsMax,
  maxParallelDials: dialsMax,
  maxDialQueueLength: dialQueueMax,
  maxPeerAddrsToDial: relayAddressesMax,
  dialTimeout: dialMsMax,
  addressDialTimeout: addressMsMax,
  inboundUpgradeTimeout: upgradeMsMax,
  inboundStreamProtocolNegotiationTimeout: protocolMsMax,
  outboundStreamProtocolNegotiationTimeout: protocolMsMax,
  connectionCloseTimeout: connectionCloseMsMax,
  reconnectRetries: 0,
}

/** The muxer factory is stateless, so all connections share it. */
function makeMuxer(): StreamMuxerFactory {
  const make = yamux({
    maxInboundStreams: connectionStreamsMax,
    maxOutboundStreams: connectionStreamsMax,
    maxEarlyStreams: earlyStreamsMax,
    // Yamux only logs keep-alive failures.
    enableKeepAlive: false,
    streamOptions: {
      initialStreamWindowSize: windowBytesDefault,
      maxStreamWindowSize: windowBytesMax,
      maxReadBufferLength: unreadBytesMax,
      maxWriteBufferLength: queuedBytesMax,
    },
  })
  return make()
}
