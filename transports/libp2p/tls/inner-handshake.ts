// The mutual TLS handshake on a stream that is not a socket: a circuit or a mesh tunnel.
import { connect, createServer } from 'node:tls'
import { verifyPeer } from '../identity/verify-peer.ts'
import { awaitHandshakeStatus, sendHandshakeStatus } from './handshake-status.ts'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import type { HandshakeOptions, VerifiedSocket } from './tls-handshake.ts'

/** @throws {Fault} those of `verifyPeer`, or the error of the stream */
export async function acceptInnerTls(
  below: Duplex,
  { contexts, expected }: HandshakeOptions,
): Promise<VerifiedSocket> {
  // A server that never listens is the only public API for server-side TLS, with all its checks, on a Duplex.
  // `verifyPeer` authenticates the client, as in `TlsListener`.
  const server = createServer({ ...contexts.server({ takesJoiners: false }), rejectUnauthorized: false })
  const socket = await new Promise<TLSSocket>((resolve, reject) => {
    server.once('secureConnection', (secured) => {
      secured.on('error', () => undefined)
      resolve(secured)
    })
    server.once('tlsClientError', reject)
    below.once('close', () => reject(new Error('the connection closed in the handshake')))
    server.emit('connection', below)
  })
  try {
    const proven = verifyPeer(socket, contexts.check(expected))
    sendHandshakeStatus(socket, 'welcome')
    return { socket, proven }
  } catch (error) {
    sendHandshakeStatus(socket, 'refused')
    // Aborting now would discard the queued status byte.
    if (!socket.destroyed) await new Promise((resolve) => socket.once('close', resolve))
    throw error
  }
}

/** @throws {Fault} those of `verifyPeer` · `peer-refused` · or the error of the stream */
export async function connectInnerTls(
  below: Duplex,
  { contexts, expected, signal }: HandshakeOptions,
): Promise<VerifiedSocket> {
  const socket = connect({ ...contexts.client(), socket: below })
  await new Promise<void>((resolve, reject) => {
    socket.once('secureConnect', resolve)
    socket.on('error', reject)
    socket.once('close', () => reject(new Error('the other side closed the connection in the handshake')))
  })
  const proven = verifyPeer(socket, contexts.check(expected))
  await awaitHandshakeStatus(socket, signal)
  return { socket, proven }
}
