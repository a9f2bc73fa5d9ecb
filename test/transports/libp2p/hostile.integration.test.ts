// Tests that invalid input closes only the offending connection and is counted by reason.
import { connect, createServer } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { multiaddr } from '@multiformats/multiaddr'
import { privateKeyFromProtobuf } from '@libp2p/crypto/keys'
import { peerIdFromString } from '@libp2p/peer-id'
import { expect, test } from 'vitest'
import { clientOptions } from '../../../transports/libp2p/identity/tls-options.ts'
import { Refusals } from '../../../transports/libp2p/refusals.ts'
import { SecureContexts } from '../../../transports/libp2p/tls/secure-contexts.ts'
import { connectionStreamsMax } from '../../../transports/libp2p/stack.ts'
import { handshakesPerAddressMax } from '../../../transports/libp2p/tls/tls-listener.ts'
import { peerConnectionsMax, TlsTransport } from '../../../transports/libp2p/tls/tls-transport.ts'
import { ConnectionExpiry } from '../../../transports/libp2p/tls/connection-expiry.ts'
import { StreamRecorder } from '../../contracts/stream-recorder.ts'
import { clock, TestCredentials, LoopbackNetwork } from './loopback-network.ts'
import type { ComponentLogger, Libp2p, Stream } from '@libp2p/interface'
import type { AddressInfo, Socket } from 'node:net'
import type { Refusal } from '../../../transports/libp2p/refusals.ts'
import type { NodeOptions, TestNode } from './loopback-network.ts'

function portOf(node: TestNode): number {
  return Number(/\/tcp\/(\d+)/.exec(node.address)![1])
}

/** A node, with a helper that waits for rejections. */
async function watched(
  network: LoopbackNetwork,
  options: NodeOptions = {},
): Promise<{ node: TestNode; until(count: number): Promise<Refusal[]> }> {
  const refusals: Refusal[] = []
  let waiting: (() => void) | undefined
  const node = await network.node({
    ...options,
    refused: (refusal) => {
      refusals.push(refusal)
      waiting?.()
    },
  })
  return {
    node,
    async until(count) {
      while (refusals.length < count) await new Promise<void>((go) => (waiting = go))
      return refusals
    },
  }
}

async function closing(socket: Socket): Promise<void> {
  socket.on('error', () => {})
  socket.resume()
  if (!socket.destroyed) await new Promise((resolve) => socket.once('close', resolve))
}

/** Asserts that the node still works. */
async function isWell(network: LoopbackNetwork, node: TestNode): Promise<boolean> {
  const friend = await network.node({ listen: [] })
  const [one, other] = await network.pair(friend, node)
  const [writer, reader] = [new StreamRecorder(one), new StreamRecorder(other)]
  await writer.write(Uint8Array.of(1, 2, 3))
  await reader.untilBytes(3)
  await friend.transport.close()
  return reader.byteCount === 3
}

/** A member with direct access to libp2p. */
async function rogue(network: LoopbackNetwork): Promise<Libp2p> {
  const credentials = new TestCredentials(network.authority)
  const contexts = new SecureContexts({ source: credentials, clock, refused: () => {} })
  const refusals = new Refusals()
  const muxer = yamux({ maxOutboundStreams: 100_000, maxInboundStreams: 100_000 })()
  return await createLibp2p({
    privateKey: privateKeyFromProtobuf(credentials.identityKey),
    transports: [
      (inner: { readonly logger: ComponentLogger }) =>
        new TlsTransport({
          contexts,
          clock,
          muxer,
          refusals,
          expiry: new ConnectionExpiry(contexts, clock, refusals),
          joinEndpoint: undefined,
          log: inner.logger.forComponent('rogue'),
        }),
    ],
    streamMuxers: [() => muxer],
    connectionMonitor: { enabled: false },
  })
}

test('garbage instead of TLS is refused and counted', async () => {
  await using network = new LoopbackNetwork()
  const { node, until } = await watched(network)
  const garbage = [
    Buffer.from('GET / HTTP/1.1\r\n\r\n'),
    Buffer.alloc(100_000, 0xff),
    Buffer.from([0x16, 3, 1, 0xff, 0xff, 1]),
  ]
  for (const bytes of garbage) {
    const socket = connect(portOf(node), '127.0.0.1')
    socket.end(bytes)
    await closing(socket)
  }
  const refusals = await until(garbage.length)
  expect(new Set(refusals.map(({ reason }) => reason))).toEqual(new Set(['handshake-failed']))
  expect(await isWell(network, node)).toBe(true)
})

test('counts and cleans up handshakes truncated at any early byte', async () => {
  await using network = new LoopbackNetwork()
  const { node, until } = await watched(network)
  const hello = await helloOf(network)
  const cuts = [1, 5, 6, 50, 500, hello.length - 1, hello.length]
  for (const cut of cuts) {
    const socket = connect(portOf(node), '127.0.0.1')
    socket.write(hello.subarray(0, cut), () => socket.destroy())
    await closing(socket)
  }
  await until(cuts.length)
  expect([...node.transport.refusals]).toEqual([['handshake-failed', cuts.length]])
  expect(await isWell(network, node)).toBe(true)
})

test('idle connections use up the limit of their address until they close', async () => {
  await using network = new LoopbackNetwork()
  const { node, until } = await watched(network)
  const sockets = Array.from({ length: 1_000 }, () => connect(portOf(node), '127.0.0.1'))
  const ends = sockets.map(async (socket) => await closing(socket))
  const refusals = await until(1_000 - handshakesPerAddressMax)
  expect(new Set(refusals.map(({ reason }) => reason))).toEqual(new Set(['handshakes-full']))
  for (const socket of sockets) socket.destroy()
  await Promise.all(ends)
  await until(1_000)
  expect(await isWell(network, node)).toBe(true)
})

test('closes an idle connection after the handshake timeout', async () => {
  await using network = new LoopbackNetwork()
  const { node, until } = await watched(network)
  const socket = connect(portOf(node), '127.0.0.1')
  await closing(socket)
  expect((await until(1))[0]!.reason).toBe('handshake-failed')
})

test('limits connections per member', async () => {
  await using network = new LoopbackNetwork()
  const { node } = await watched(network)
  const { current } = new TestCredentials(network.authority)
  const sockets: Socket[] = []
  const verdicts: number[] = []
  for (let count = 0; count < peerConnectionsMax + 3; count++) {
    const socket = connectTls({ host: '127.0.0.1', port: portOf(node), ...clientOptions(current) })
    socket.on('error', () => {})
    sockets.push(socket)
    verdicts.push(
      await new Promise((resolve) => socket.once('data', (bytes: Uint8Array) => resolve(bytes[0]!))),
    )
  }
  expect(verdicts.filter((verdict) => verdict === 1)).toHaveLength(peerConnectionsMax)
  expect(node.transport.refusals.get('peer-connections-full')).toBe(3)
  for (const socket of sockets) socket.destroy()
  expect(await isWell(network, node)).toBe(true)
})

test('a member that sends garbage after the handshake loses its connection', async () => {
  await using network = new LoopbackNetwork()
  const { node } = await watched(network)
  const { current } = new TestCredentials(network.authority)
  const socket = connectTls({ host: '127.0.0.1', port: portOf(node), ...clientOptions(current) })
  socket.once('secureConnect', () => socket.write(Buffer.alloc(100_000, 0xfe)))
  await closing(socket)
  expect(await isWell(network, node)).toBe(true)
})

test('resets streams over the limit when a member opens 10,000, without affecting other peers', async () => {
  await using network = new LoopbackNetwork()
  const { node } = await watched(network)
  const { current } = new TestCredentials(network.authority)
  const socket = connectTls({ host: '127.0.0.1', port: portOf(node), ...clientOptions(current) })
  socket.on('error', () => {})
  const streams = 10_000
  // Yamux: version, type (1: window), flags (1: opens it, 8: resets it), stream, length.
  const frames = Buffer.alloc(streams * 12)
  for (let index = 0; index < streams; index++) {
    frames.writeUInt8(1, index * 12 + 1)
    frames.writeUInt16BE(1, index * 12 + 2)
    frames.writeUInt32BE(index * 2 + 1, index * 12 + 4)
  }
  socket.once('secureConnect', () => socket.write(frames))
  const resets = new Set<number>()
  const answered = Promise.withResolvers<void>()
  let rest: Buffer = Buffer.alloc(0)
  let isWelcome = false
  socket.on('data', (bytes: Buffer) => {
    rest = Buffer.concat([rest, isWelcome ? bytes : bytes.subarray(1)])
    isWelcome = true
    let at = 0
    for (; rest.length - at >= 12; at += 12) {
      if ((rest.readUInt16BE(at + 2) & 8) !== 0) resets.add(rest.readUInt32BE(at + 4))
    }
    rest = rest.subarray(at)
    if (resets.size >= streams - connectionStreamsMax) answered.resolve()
  })
  await answered.promise
  expect(resets.size).toBe(streams - connectionStreamsMax)
  expect(await isWell(network, node)).toBe(true)
  socket.destroy()
})

test.each([
  ['unknown', '/nobody/knows/1'],
  ['ten kilobytes long', `/${'x'.repeat(10_240)}`],
  ['that of a relay, where there is none', '/libp2p/circuit/relay/0.2.0/hop'],
])('a stream for a protocol that is %s is refused, and the connection goes on', async (_, protocol) => {
  await using network = new LoopbackNetwork()
  const { node } = await watched(network)
  const member = await rogue(network)
  const connection = await member.dial(multiaddr(node.address))
  await expect(connection.newStream(protocol)).rejects.toBeInstanceOf(Error)
  const stream = await connection.newStream('/troupe/main/1')
  expect(stream.status).toBe('open')
  expect((await node.next()).peer).toBe(member.peerId.toString())
  await member.stop()
})

test.each([
  ['no question', ''],
  ['another purpose', 'foyer\n/ip4/127.0.0.1/tcp/1'],
  ['no address', 'main'],
  ['something that is no address', 'main\nlocalhost'],
  ['too many addresses', `main${'\n/ip4/127.0.0.1/tcp/1'.repeat(9)}`],
  ['too many bytes', `main\n${'x'.repeat(20_000)}`],
])('a connect-back with %s is not answered', async (_, question) => {
  await using network = new LoopbackNetwork()
  const { node } = await watched(network)
  const member = await rogue(network)
  const connection = await member.dial(multiaddr(node.address))
  const stream = await connection.newStream('/troupe/connect-back/1')
  const closed = new Promise<Error | undefined>((resolve) =>
    stream.addEventListener('close', ({ error }) => resolve(error)),
  )
  if (question !== '') stream.send(new TextEncoder().encode(question))
  await stream.close().catch(() => {})
  expect(await closed).toBeInstanceOf(Error)
  expect(await isWell(network, node)).toBe(true)
  await member.stop()
})

/** Length-prefixed data that is not a valid HopMessage. */
const hopless: readonly (readonly [what: string, bytes: readonly number[]])[] = [
  ['a length of eleven bytes', [...new Uint8Array(10).fill(0xff), 1]],
  ['a length of two gigabytes', [0xff, 0xff, 0xff, 0xff, 7]],
  ['no length', [0]],
  ['a field that is longer than the message', [4, 0x12, 0xff, 0xff, 3]],
  ['a type that there is none', [2, 0x08, 99]],
  ['no target', [2, 0x08, 1]],
  ['a target that is not a peer id', [8, 0x08, 1, 0x12, 4, 0x0a, 2, 0xff, 0xff]],
  ['garbage', Array.from({ length: 200 }, (_, index) => (index * 89 + 40) % 256)],
]

test('a relay rejects malformed messages and keeps working, even if the sender does not wait', async () => {
  await using network = new LoopbackNetwork()
  const relay = await network.node({ isRelay: true })
  const member = await rogue(network)
  const connection = await member.dial(multiaddr(relay.address))
  const ask = async (bytes: readonly number[]): Promise<Stream> => {
    const stream = await connection.newStream('/libp2p/circuit/relay/0.2.0/hop')
    stream.send(Uint8Array.from(bytes))
    return stream
  }
  const answers = hopless.map(async ([what, bytes]) => {
    const gone = await ask(bytes)
    gone.abort(new Error('gone'))
    const stream = await ask(bytes)
    const answer = await new Promise<string>((resolve) => {
      stream.addEventListener('message', ({ data }) => resolve(Buffer.from(data.subarray()).toString('hex')))
      stream.addEventListener('close', () => resolve('nothing'))
    })
    return [what, answer]
  })
  // Five bytes: type 2 (status), status 400 (malformed).
  expect(await Promise.all(answers)).toEqual(hopless.map(([what]) => [what, '050802289003']))
  // A non-minimal length is accepted, so this reservation succeeds.
  const sloppy = await ask([0x82, 0x80, 0, 0x08, 0])
  await new Promise((resolve) => sloppy.addEventListener('message', resolve, { once: true }))
  const local = await network.node({ listen: [], relays: [relay.address] })
  const [dialled] = await network.pair(await network.node(), local)
  expect(dialled.way).toBe('relayed')
  await member.stop()
})

test('cuts a circuit whose receiver does not read before it fills the relay', async () => {
  await using network = new LoopbackNetwork()
  const { node: relay, until } = await watched(network, { isRelay: true })
  const sockets: Socket[] = []
  const proxy = createServer((client) => {
    const server = connect(portOf(relay), '127.0.0.1')
    for (const socket of [client, server]) sockets.push(socket.on('error', () => {}))
    client.pipe(server).pipe(client)
  })
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
  const { port } = proxy.address() as AddressInfo
  const local = await network.node({
    listen: [],
    relays: [`/ip4/127.0.0.1/tcp/${port}/p2p/${relay.transport.peer}`],
  })
  const member = await rogue(network)
  const connection = await member.dial(multiaddr(relay.address))
  const stream = await connection.newStream('/libp2p/circuit/relay/0.2.0/hop')
  const answered = new Promise((resolve) => stream.addEventListener('message', resolve, { once: true }))
  // libp2p's HopMessage: length, type 1 (connect), target peer.
  const id = peerIdFromString(local.transport.peer).toMultihash().bytes
  stream.send(Uint8Array.of(id.length + 6, 0x08, 1, 0x12, id.length + 2, 0x0a, id.length, ...id))
  await answered
  for (const socket of sockets) {
    socket.unpipe()
    socket.pause()
  }
  const cut = new Promise((resolve) => stream.addEventListener('close', resolve))
  const pour = (): void => {
    if (stream.status === 'open') stream.send(new Uint8Array(65_536))
  }
  stream.addEventListener('idle', () => setImmediate(pour))
  pour()
  await cut
  expect((await until(1))[0]!.reason).toBe('relay-overrun')
  for (const socket of sockets) socket.destroy()
  proxy.close()
  expect(await isWell(network, relay)).toBe(true)
  await member.stop()
})

/** The first bytes of a member's handshake. */
async function helloOf(network: LoopbackNetwork): Promise<Buffer> {
  const { current } = new TestCredentials(network.authority)
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const bytes = new Promise<Buffer>((resolve) =>
    server.once('connection', (socket) => {
      socket.on('error', () => {})
      socket.once('data', (first: Buffer) => {
        socket.destroy()
        resolve(first)
      })
    }),
  )
  const { port } = server.address() as { readonly port: number }
  await closing(connectTls({ host: '127.0.0.1', port, ...clientOptions(current) }))
  server.close()
  return await bytes
}
