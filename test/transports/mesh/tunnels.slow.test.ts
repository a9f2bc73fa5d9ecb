// Tests streams through relays on real sockets: the stream contract, end-to-end authentication and limits.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { clock, LoopbackNetwork, never } from '../libp2p/loopback-network.ts'
import { encodeBlock } from '../../../transports/mesh/tunnels/blocks.ts'
import { encodeRequest } from '../../../transports/mesh/tunnels/tunnel-request.ts'
import { neighbourTunnelsMax, Tunnels } from '../../../transports/mesh/tunnels/tunnels.ts'
import { peerStreamContract } from '../../contracts/peer-stream-contract.ts'
import { StreamRecorder } from '../../contracts/stream-recorder.ts'
import { TunnelStream } from '../../../transports/mesh/tunnels/tunnel-stream.ts'
import type { PeerStream } from '../../../runtime/contracts/transport.ts'
import type { TestNode } from '../libp2p/loopback-network.ts'

const network = new LoopbackNetwork()
const addresses = new Map<string, readonly string[]>()

class MeshNode {
  readonly node: TestNode
  readonly peer: string
  readonly tunnels: Tunnels
  readonly refused: string[] = []
  /** What arrived on the wire, below all mesh layers. */
  tap: ((bytes: Uint8Array) => void) | undefined

  constructor(node: TestNode) {
    this.node = node
    this.peer = node.transport.peer
    addresses.set(this.peer, node.transport.addresses)
    const opened = node.opened.bind(node)
    this.tunnels = new Tunnels({
      clock,
      transport: node.transport,
      isRouting: true,
      isRelay: true,
      relayBytesPerSecond: 67_108_864,
      compresses: true,
      addressesOf: (peer) => addresses.get(peer) ?? [],
      admits: () => true,
      opened,
      pinned: () => undefined,
      refused: (reason) => this.refused.push(reason),
    })
    node.opened = (stream) => {
      const listen = stream.listen.bind(stream)
      stream.listen = (listener) =>
        listen({
          ...listener,
          data: (bytes) => {
            this.tap?.(bytes)
            listener.data(bytes)
          },
        })
      this.tunnels.accept(stream)
    }
  }

  open(to: MeshNode, relays: readonly MeshNode[], isCompressed = false): Promise<PeerStream> {
    const target = { peer: to.peer, addresses: to.node.transport.addresses }
    const via = relays.map(({ peer }) => peer)
    return this.tunnels.open({ target, purpose: 'main', via, pinMs: 0, isCompressed }, never())
  }

  connect(
    to: MeshNode,
    relays: readonly MeshNode[],
    isCompressed = false,
  ): Promise<[PeerStream, PeerStream]> {
    return Promise.all([this.open(to, relays, isCompressed), to.node.next()])
  }

  /** Opens one hop with any path. */
  async request(to: MeshNode, path: readonly string[]): Promise<PeerStream> {
    const stream = await this.node.dial(to.node, 'mesh')
    stream.write(encodeRequest({ type: 'tunnel', path, purpose: 'main', pinMs: 0, isCompressed: false }))
    return stream
  }
}

let a: MeshNode, b: MeshNode, c: MeshNode, d: MeshNode
const meshNode = async (): Promise<MeshNode> => new MeshNode(await network.node())

beforeAll(async () => {
  ;[a, b, c, d] = await Promise.all([meshNode(), meshNode(), meshNode(), meshNode()])
})
afterAll(() => network[Symbol.asyncDispose]())

describe('through a relay', () => {
  peerStreamContract(() => a.connect(c, [b]))
})
describe('compressed', () => {
  peerStreamContract(() => a.connect(b, [], true))
})

test('both ends know the path, and relays see only ciphertext', async () => {
  const seen: Uint8Array[] = []
  b.tap = (bytes) => seen.push(new Uint8Array(bytes))
  const [near, far] = await a.connect(d, [b, c])
  expect(near).toMatchObject({ peer: d.peer, kind: 'trusted', way: 'routed', via: [b.peer, c.peer] })
  expect(far).toMatchObject({ peer: a.peer, kind: 'trusted', purpose: 'main', via: [c.peer, b.peer] })
  near.write(Buffer.from('account 4711'))
  await new StreamRecorder(far).untilBytes(12)
  b.tap = undefined
  expect([Buffer.concat(seen).includes(d.peer), Buffer.concat(seen).includes('account')]).toEqual([
    true,
    false,
  ])
  near.close()
})

test('the destination refuses a relay that claims to be the dialler', async () => {
  const stream = new TunnelStream(await b.request(c, [a.peer, b.peer, c.peer]), clock, {})
  await expect(b.node.transport.secure(stream, never())).rejects.toMatchObject({ code: 'peer-refused' })
  expect(c.node.untaken).toBe(0)
})

test('revoking the peer ends an open tunnel and refuses the next', async () => {
  const target = await meshNode()
  const [near] = await a.connect(target, [b])
  target.node.credentials.banned.add(a.peer)
  target.node.credentials.change()
  expect(await new StreamRecorder(near).closing).toBeInstanceOf(Error)
  await expect(a.open(target, [b])).rejects.toMatchObject({ code: 'peer-refused' })
})

test.each([
  ['a loop', () => [a.peer, b.peer, c.peer, b.peer, d.peer], 'tunnel-malformed'],
  ['another previous node', () => [c.peer, b.peer, d.peer], 'tunnel-malformed'],
  ['too many relays', () => [a.peer, b.peer, ...'123456789'], 'tunnel-malformed'],
  ['an unknown next node', () => [a.peer, b.peer, 'unknown'], 'relay-full'],
])('a relay refuses a path with %s', async (_, path, reason) => {
  await new StreamRecorder(await a.request(b, path())).closing
  expect(b.refused.at(-1)).toBe(reason)
})

test('a block that does not inflate ends the stream', async () => {
  const stream = await a.node.dial(b.node, 'mesh')
  stream.write(
    encodeRequest({ type: 'tunnel', path: [a.peer, b.peer], purpose: 'main', pinMs: 0, isCompressed: true }),
  )
  const far = new StreamRecorder(await b.node.next())
  stream.write(encodeBlock(2, Uint8Array.of(255, 255, 255)))
  expect((await far.closing)?.message).toBe('a compressed block is malformed')
})

test('a node opens a limited number of streams to a neighbour, and gets the slots back', async () => {
  const [from, to] = await Promise.all([meshNode(), meshNode()])
  const open = (): Promise<PeerStream> => from.tunnels.openEcho(to.peer, never())
  const streams = await Promise.all(Array.from({ length: neighbourTunnelsMax }, open))
  await expect(open()).rejects.toMatchObject({ code: 'peer-unreachable' })
  const first = new StreamRecorder(streams[0]!)
  first.stream.close()
  await first.closing
  const next = new StreamRecorder(await open())
  next.stream.write(Uint8Array.of(7))
  await next.untilBytes(1)
  expect([...next.bytes]).toEqual([7])
})
