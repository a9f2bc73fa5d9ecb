// A byte stream to another process, over a plain TLS socket or Troupe's libp2p transport.
import { connect, createServer } from 'node:tls'
import { once } from 'node:events'
import { contextsOf, credentialsOf } from './identity.ts'
import { openLibp2pTransport } from '../../../transports/libp2p/libp2p-transport.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { SystemRandom } from '../../../node/platform/system/system-random.ts'
import type { AddressInfo } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Identity } from './identity.ts'
import type { Libp2pTransport } from '../../../transports/libp2p/libp2p-transport.ts'
import type { PeerStream } from '../../../runtime/contracts/transport.ts'

export type BarePeer = 'limit' | 'tls'

/** Do not modify bytes after writing them. */
export interface Pipe {
  write(bytes: Uint8Array): void
  listen(onMessage: (bytes: Uint8Array) => void): void
}

export interface PipeServer {
  readonly address: string
}

/** Listens on loopback and passes each connection to `take`. */
export async function startPipeServer(
  peer: BarePeer,
  identity: Identity,
  take: (pipe: Pipe) => void,
): Promise<PipeServer> {
  if (peer === 'limit') {
    const transport = await openTransport(identity, ['/ip4/127.0.0.1/tcp/0'])
    await transport.listen({ opened: (stream) => take(pipeOver(stream)), readdressed: () => undefined })
    return { address: transport.addresses[0] ?? '' }
  }
  const server = createServer({ ...contextsOf(identity).server({ takesJoiners: false }), noDelay: true })
  server.on('secureConnection', (socket) => take(pipeOf(socket)))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  // A server that listens on a port has an address of that shape.
  return { address: String((server.address() as AddressInfo).port) }
}

export async function dial(peer: BarePeer, identity: Identity, address: string): Promise<Pipe> {
  if (peer === 'tls') return pipeOf(await dialTls(identity, address))
  const transport = await openTransport(identity, [])
  return pipeOver(await transport.dial({ addresses: [address] }, 'main', new AbortController().signal))
}

/** Resolves once OpenSSL has verified the server's certificate. */
export async function dialTls(identity: Identity, address: string): Promise<TLSSocket> {
  const socket = connect({ port: Number(address), host: '127.0.0.1', ...contextsOf(identity).client() })
  socket.setNoDelay(true)
  await once(socket, 'secureConnect')
  return socket
}

export function openTransport(identity: Identity, listen: readonly string[]): Promise<Libp2pTransport> {
  const [clock, random] = [new SystemClock(), new SystemRandom()]
  return openLibp2pTransport({ credentials: credentialsOf(identity), clock, random, listen })
}

function pipeOver(stream: PeerStream): Pipe {
  return {
    write: (bytes) => stream.write(bytes),
    listen: (data) =>
      stream.listen({
        data,
        drained: () => undefined,
        closed: () => undefined,
      }),
  }
}

function pipeOf(socket: TLSSocket): Pipe {
  return {
    write: (bytes) => void socket.write(bytes),
    listen: (data) => void socket.on('data', data),
  }
}
