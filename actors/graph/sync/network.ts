// Connects devices with libp2p: TCP, Noise and Yamux. There is no discovery; only given addresses are dialled.
import { isIP } from 'node:net'
import { noise } from '@chainsafe/libp2p-noise'
import { generateKeyPairFromSeed, publicKeyFromRaw } from '@libp2p/crypto/keys'
import { peerIdFromPublicKey } from '@libp2p/peer-id'
import { tcp } from '@libp2p/tcp'
import { lpStream } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { Fault } from 'troupe'
import type { Connection, Stream } from '@libp2p/interface'
import type { Channel } from './protocol.ts'

const protocol = '/troupe/graph/1'
const dialTimeoutMs = 15_000
/** The largest frame of graph sync. */
const graphFrameBytesMax = 20_971_520
/** The most connections of a graph device or relay. */
const graphConnectionsMax = 256

export interface Network {
  /** Each is `HOST:PORT`. */
  readonly addresses: readonly string[]
  dial(peer: string, addresses: readonly string[], signal: AbortSignal): Promise<Channel>
  stop(): Promise<void>
}

export async function startNetwork(
  seed: Uint8Array,
  listen: string,
  accept: (channel: Channel) => void,
): Promise<Network> {
  const node = await createLibp2p({
    start: false,
    privateKey: await generateKeyPairFromSeed('Ed25519', seed),
    addresses: { listen: [toMultiaddr(listen)] },
    transports: [tcp({ dialOpts: { noDelay: true }, listenOpts: { noDelay: true } })],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionManager: { maxConnections: graphConnectionsMax, inboundConnectionThreshold: 50 },
  })
  await node.handle(protocol, (stream, connection) => accept(channelOf(stream, connection)), {
    maxInboundStreams: 1,
  })
  try {
    await node.start()
  } catch (cause) {
    throw new Fault('graph-sync-unavailable', `Cannot listen on ${listen}`, {
      hint: 'Set graph.listen to a free port on an address of this machine.',
      cause,
    })
  }
  return {
    addresses: node.getMultiaddrs().map((address) => {
      const [, family, host, , port] = address.toString().split('/')
      return family === 'ip6' ? `[${host}]:${port}` : `${host}:${port}`
    }),
    async dial(peer, addresses, stopped) {
      const peerId = peerIdFromPublicKey(publicKeyFromRaw(Buffer.from(peer, 'hex')))
      const signal = AbortSignal.any([stopped, AbortSignal.timeout(dialTimeoutMs)])
      const targets = addresses.map((address) =>
        multiaddr(`${toMultiaddr(address)}/p2p/${peerId.toString()}`),
      )
      const connection = await node.dial(targets, { signal })
      if (connection.remotePeer.equals(peerId))
        return channelOf(await connection.newStream(protocol, { signal }), connection)
      await connection.close()
      throw new Error('another device has this address')
    },
    stop: async () => node.stop(),
  }
}

function channelOf(stream: Stream, connection: Connection): Channel {
  // libp2p's connection monitor detects a dead peer; an idle stream is normal.
  stream.inactivityTimeout = 2 ** 31 - 1
  const framed = lpStream(stream, { maxDataLength: graphFrameBytesMax, maxBufferSize: graphFrameBytesMax })
  return {
    peer: Buffer.from(connection.remotePeer.publicKey?.raw ?? []).toString('hex'),
    read: async () => (await framed.read()).slice(),
    write: (bytes) => framed.write(bytes),
    close: () => connection.abort(new Error('The session ended')),
  }
}

function toMultiaddr(address: string): string {
  const [, host = '', port] = /^\[?([\w.:-]+?)\]?:(\d{1,5})$/.exec(address) ?? []
  if (port === undefined || Number(port) > 65_535)
    throw new Fault('address-invalid', `"${address}" is not an address`, {
      hint: 'Write HOST:PORT, such as 0.0.0.0:7410.',
    })
  return `/${isIP(host) === 0 ? 'dns' : `ip${isIP(host)}`}/${host}/tcp/${port}`
}
