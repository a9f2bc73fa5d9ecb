// The client side of the TLS handshake: connects to a host and port and authenticates the server.
import { connect } from 'node:tls'
import { addAbortListener } from 'node:events'
import { handshakeFault } from '../identity/handshake-fault.ts'
import { isRefusal } from '../dial-failure.ts'
import { joinClientOptions } from '../identity/tls-options.ts'
import { hostPort, isWebSocket } from '../node-address.ts'
import { verifyPeer } from '../identity/verify-peer.ts'
import { awaitHandshakeStatus } from './handshake-status.ts'
import type { ConnectionOptions, TLSSocket } from 'node:tls'
import type { PeerId } from '../../../runtime/contracts/transport.ts'
import type { VerifiedPeer } from '../identity/verify-peer.ts'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { SecureContexts } from './secure-contexts.ts'

/** Idle time before TCP keep-alive starts. Ten unanswered probes, one second apart, close the connection. */
export const keepAliveMsDefault: number = 5_000

export interface HandshakeOptions {
  readonly contexts: SecureContexts
  /** The required peer id; undefined accepts any node of the cluster. */
  readonly expected: PeerId | undefined
  readonly signal: AbortSignal
}

export interface VerifiedSocket {
  readonly socket: TLSSocket
  readonly proven: VerifiedPeer
}

/**
 * Connects as a member.
 * @throws {Fault} those of `verifyPeer` · `peer-refused` · or the error of the socket
 */
export async function dialTls(
  address: Multiaddr,
  { contexts, clock, expected, signal }: HandshakeOptions & { readonly clock: Clock },
): Promise<VerifiedSocket> {
  const socket = await secured({ ...(await targetOf(address, clock, signal)), ...contexts.client() }, signal)
  try {
    const proven = verifyPeer(socket, contexts.check(expected))
    await awaitHandshakeStatus(socket, signal)
    return { socket, proven }
  } catch (error) {
    socket.destroy()
    throw error
  }
}

/** Connects without a certificate. The caller must verify the server before sending anything. */
export async function dialJoinEndpoint(
  address: Multiaddr,
  clock: Clock,
  signal: AbortSignal,
): Promise<TLSSocket> {
  return await secured({ ...(await targetOf(address, clock, signal)), ...joinClientOptions() }, signal)
}

async function targetOf(address: Multiaddr, clock: Clock, signal: AbortSignal): Promise<ConnectionOptions> {
  if (!isWebSocket(address)) return hostPort(address)
  const { dialTunnel } = await import('../websocket/tunnel.ts')
  return { socket: await dialTunnel(address, clock, signal) }
}

async function secured(options: ConnectionOptions, signal: AbortSignal): Promise<TLSSocket> {
  if (signal.aborted) options.socket?.destroy()
  signal.throwIfAborted()
  const socket = connect(options)
  socket.setNoDelay(true)
  socket.setKeepAlive(true, keepAliveMsDefault)
  // An error must not crash the process before the socket's next owner adds its handler.
  socket.on('error', ignored)
  using _ = addAbortListener(signal, () => socket.destroy(signal.reason as Error))
  try {
    await new Promise<void>((resolve, reject) => {
      socket.once('secureConnect', resolve)
      // Pass non-TLS errors through unchanged: their code shows whether the host is up.
      socket.once('error', (error: Error) => reject(isRefusal(error) ? handshakeFault(error) : error))
      socket.once('close', () => reject(new Error('the other side closed the connection in the handshake')))
    })
    return socket
  } catch (error) {
    socket.destroy()
    throw error
  }
}

function ignored(): void {}
