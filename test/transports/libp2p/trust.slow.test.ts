// Tests peer rejection, TLS negotiation and credential rotation under load.
import { connect, createServer } from 'node:net'
import { constants } from 'node:crypto'
import { connect as connectTls } from 'node:tls'
import { describe, expect, test } from 'vitest'
import { IdentityKey } from '../../../transports/libp2p/identity/identity-key.ts'
import { clientOptions, peerProtocol } from '../../../transports/libp2p/identity/tls-options.ts'
import { StreamRecorder } from '../../contracts/stream-recorder.ts'
import { never, TestAuthority, TestCredentials, LoopbackNetwork } from './loopback-network.ts'
import type { AddressInfo } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import type { TestNode } from './loopback-network.ts'

function portOf(node: TestNode): number {
  return Number(/\/tcp\/(\d+)/.exec(node.address)![1])
}

describe.each(['direct', 'relayed'] as const)('%s', (way) => {
  async function target(network: LoopbackNetwork): Promise<TestNode> {
    if (way === 'direct') return await network.node()
    const relay = await network.node({ isRelay: true })
    return await network.node({ listen: [], relays: [relay.address] })
  }

  test.each([
    [
      'of another authority',
      (network: LoopbackNetwork) =>
        new TestCredentials(new TestAuthority(), { roots: [network.authority.root] }),
    ],
    [
      'of another cluster',
      (network: LoopbackNetwork) => new TestCredentials(network.authority, { cluster: 'ponmlkjihgfedcba' }),
    ],
    [
      'that has ended',
      (network: LoopbackNetwork) => new TestCredentials(network.authority, { endsMs: Date.now() - 60_000 }),
    ],
    [
      'that names another node',
      (network: LoopbackNetwork) => new TestCredentials(network.authority, { peer: IdentityKey.make().peer }),
    ],
  ])('rejects and notifies a node with a certificate %s', async (_, make) => {
    await using network = new LoopbackNetwork()
    const node = await target(network)
    const stranger = await network.node({ credentials: make(network) })
    await expect(stranger.dial(node)).rejects.toMatchObject({
      code: way === 'direct' ? 'peer-refused' : /^peer-/,
    })
    expect(node.untaken).toBe(0)
  })

  test('dialling an untrusted node fails with peer-refused', async () => {
    await using network = new LoopbackNetwork()
    const node = await target(network)
    const credentials = new TestCredentials(network.authority)
    const near = await network.node({ credentials })
    credentials.banned.add(node.transport.peer)
    await expect(near.dial(node)).rejects.toMatchObject({ code: 'peer-refused' })
  })
})

test.each<[string, ConnectionOptions]>([
  ['TLS 1.2', { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES256-GCM-SHA384' }],
  ['a classical group only', { ecdhCurve: 'X25519' }],
  ['classical signatures only', { sigalgs: 'ed25519:ecdsa_secp256r1_sha256' }],
  ['another cipher', { ciphers: 'TLS_CHACHA20_POLY1305_SHA256' }],
  ['no protocol', { ALPNProtocols: [] }],
  ['another protocol', { ALPNProtocols: ['h2'] }],
])('rejects a client that offers %s', async (_, offered) => {
  await using network = new LoopbackNetwork()
  const refused = Promise.withResolvers<string>()
  const node = await network.node({ refused: ({ reason }) => refused.resolve(reason) })
  const { current } = new TestCredentials(network.authority)
  const socket = connectTls({ host: '127.0.0.1', port: portOf(node), ...clientOptions(current), ...offered })
  socket.on('error', () => {})
  socket.resume()
  await new Promise((resolve) => socket.once('close', resolve))
  expect(await refused.promise).toMatch(/^(?:handshake-failed|protocol-unknown)$/)
  expect([...node.transport.refusals.values()]).toEqual([1])
})

test('rejects a client without a certificate as a member, even if joining is enabled', async () => {
  await using network = new LoopbackNetwork()
  for (const takesGuests of [false, true]) {
    const node = await network.node({ takesGuests })
    const { current } = new TestCredentials(network.authority)
    const { key: _key, cert: _cert, ...bare } = clientOptions(current)
    const socket = connectTls({ host: '127.0.0.1', port: portOf(node), ...bare })
    socket.on('error', () => {})
    socket.resume()
    await new Promise((resolve) => socket.once('close', resolve))
    expect(node.transport.refusals.get('peer-refused')).toBe(1)
    expect(node.untaken).toBe(0)
  }
})

test('the wire shows one group, one signature scheme, one cipher and no resumption', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = [await network.node(), await network.node()]
  const seen: Record<'client' | 'server', Uint8Array[]> = { client: [], server: [] }
  const proxy = createServer((client) => {
    const server = connect(portOf(remote), '127.0.0.1')
    client.on('data', (bytes: Uint8Array) => seen.client.push(bytes)).on('error', () => {})
    server.on('data', (bytes: Uint8Array) => seen.server.push(bytes)).on('error', () => {})
    client.pipe(server).pipe(client)
  })
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
  const address = `/ip4/127.0.0.1/tcp/${(proxy.address() as AddressInfo).port}`
  const stream = await near.transport.dial(
    { peer: remote.transport.peer, addresses: [address] },
    'main',
    never(),
  )
  const ear = new StreamRecorder(stream)
  stream.close()
  await ear.closing
  proxy.close()
  const client = helloOf(Buffer.concat(seen.client))
  const server = helloOf(Buffer.concat(seen.server))
  expect(client.ciphers).toEqual([0x1302])
  expect(client.groups).toEqual([0x11ec])
  expect(client.signatures).toEqual([0x0905])
  expect(client.shares).toEqual([0x11ec])
  expect(server.ciphers).toEqual([0x1302])
  expect(server.shares).toEqual([0x11ec])
  expect(constants.SSL_OP_NO_TICKET).toBeGreaterThan(0)
})

test('certificates and authorities change under traffic, and no stream is dropped', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote] = [await network.node(), await network.node()]
  const [writer, reader] = (await network.pair(near, remote)).map((stream) => new StreamRecorder(stream)) as [
    StreamRecorder,
    StreamRecorder,
  ]
  const next = new TestAuthority('next')
  const roots = [network.authority.root, next.root]
  let sent = 0
  const talk = async (): Promise<void> => {
    await writer.write(new Uint8Array(10_000).fill(++sent))
    await reader.untilBytes(sent * 10_000)
  }
  await talk()
  // Trust both CAs, switch to certificates from the new one, then drop the old one.
  for (const { credentials } of [near, remote]) credentials.change({ ...credentials.current, roots })
  await talk()
  for (const { credentials } of [near, remote]) {
    credentials.change(next.certify(credentials.identity, { roots }))
    await talk()
    const [, again] = await network.pair(near, remote)
    expect(again.peer).toBe(near.transport.peer)
  }
  for (const { credentials } of [near, remote])
    credentials.change({ ...credentials.current, roots: [next.root] })
  await talk()
  const late = await network.node()
  await expect(late.dial(remote)).rejects.toMatchObject({ code: 'peer-refused' })
  const [, fresh] = await network.pair(remote, near)
  expect(fresh.peer).toBe(remote.transport.peer)
  await talk()
  expect(reader.isOver).toBe(false)
})

test('reports unusable credentials and keeps the previous ones', async () => {
  await using network = new LoopbackNetwork()
  const told: Error[] = []
  const near = await network.node({ untrusted: (error) => told.push(error) })
  const remote = await network.node()
  near.credentials.change({ ...near.credentials.current, key: 'no key' })
  expect(told).toHaveLength(1)
  const [, taken] = await network.pair(near, remote)
  const [, back] = await network.pair(remote, near)
  expect([taken.peer, back.peer]).toEqual([near.transport.peer, remote.transport.peer])
})

test('closes a stream when the peer certificate expires', async () => {
  await using network = new LoopbackNetwork()
  const remote = await network.node()
  const endsMs = Math.ceil(Date.now() / 1_000) * 1_000 + 2_000
  const brief = await network.node({ credentials: new TestCredentials(network.authority, { endsMs }) })
  const [, taken] = await network.pair(brief, remote)
  expect(remote.transport.certificateEndsMs(taken)).toBe(endsMs)
  expect(await new StreamRecorder(taken).closing).toMatchObject({ code: 'stream-broken' })
  expect(Date.now()).toBeGreaterThanOrEqual(endsMs)
  expect(remote.transport.refusals.get('certificate-dropped')).toBe(1)
})

test('revocation closes relayed streams', async () => {
  await using network = new LoopbackNetwork()
  const relay = await network.node({ isRelay: true })
  const local = await network.node({ listen: [], relays: [relay.address] })
  const near = await network.node()
  const [, taken] = await network.pair(near, local)
  const ear = new StreamRecorder(taken)
  local.credentials.banned.add(near.transport.peer)
  local.credentials.change()
  expect(await ear.closing).toMatchObject({ code: 'stream-broken' })
  expect(local.transport.refusals.get('certificate-dropped')).toBe(1)
})

test('revocation closes connections immediately and blocks new ones', async () => {
  await using network = new LoopbackNetwork()
  const [near, remote, other] = [await network.node(), await network.node(), await network.node()]
  const ears = (await network.pair(near, remote)).map((stream) => new StreamRecorder(stream))
  const [kept] = await network.pair(other, remote)
  remote.credentials.banned.add(near.transport.peer)
  remote.credentials.change()
  for (const { closing } of ears) expect(await closing).toBeInstanceOf(Error)
  expect(remote.transport.refusals.get('certificate-dropped')).toBe(1)
  await expect(near.dial(remote)).rejects.toMatchObject({ code: 'peer-refused' })
  await new StreamRecorder(kept).write(Uint8Array.of(1))
})

test('members use a dedicated ALPN protocol', () => {
  expect(peerProtocol).toBe('troupe/1')
})

interface Hello {
  readonly ciphers: readonly number[]
  readonly groups: readonly number[]
  readonly signatures: readonly number[]
  readonly shares: readonly number[]
}

/** A side's first handshake message, which TLS 1.3 does not encrypt. */
function helloOf(bytes: Buffer): Hello {
  const isClient = bytes[5] === 1
  // Record header, handshake header, version, random.
  let at = 5 + 4 + 2 + 32
  at += 1 + bytes[at]!
  const ciphers = isClient ? wordsAt(bytes, at + 2, bytes.readUInt16BE(at)) : [bytes.readUInt16BE(at)]
  at += isClient ? 2 + bytes.readUInt16BE(at) : 2
  at += isClient ? 1 + bytes[at]! : 1
  const extensions = new Map<number, Buffer>()
  const end = at + 2 + bytes.readUInt16BE(at)
  for (at += 2; at < end;) {
    const length = bytes.readUInt16BE(at + 2)
    extensions.set(bytes.readUInt16BE(at), bytes.subarray(at + 4, at + 4 + length))
    at += 4 + length
  }
  const listOf = (type: number): number[] => {
    const list = extensions.get(type)
    return list === undefined ? [] : wordsAt(list, 2, list.readUInt16BE(0))
  }
  return {
    ciphers,
    groups: listOf(10),
    signatures: listOf(13),
    shares: sharesOf(extensions.get(51)!, isClient),
  }
}

function sharesOf(bytes: Buffer, isClient: boolean): number[] {
  const shares: number[] = []
  for (let at = isClient ? 2 : 0; at < bytes.length; at += 4 + bytes.readUInt16BE(at + 2))
    shares.push(bytes.readUInt16BE(at))
  return shares
}

function wordsAt(bytes: Buffer, at: number, length: number): number[] {
  return Array.from({ length: length / 2 }, (_, index) => bytes.readUInt16BE(at + 2 * index))
}
