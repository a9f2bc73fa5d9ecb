// The status byte that a server sends after the handshake. A TLS 1.3 client finishes before its certificate is checked,
// so it needs this to learn of a rejection.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { TLSSocket } from 'node:tls'

/** Also sent to unauthenticated clients, so it must reveal nothing sensitive. */
export type HandshakeStatus = 'welcome' | 'refused' | 'full'

const bytes: Readonly<Record<HandshakeStatus, number>> = { welcome: 1, refused: 2, full: 3 }

export function sendHandshakeStatus(socket: TLSSocket, status: HandshakeStatus): void {
  const byte = Uint8Array.of(bytes[status])
  if (status === 'welcome') {
    socket.write(byte)
    return
  }
  socket.write(byte)
  socket.destroySoon()
}

/**
 * Waits for the server's status byte.
 * @throws {Fault} `peer-refused`
 */
export async function awaitHandshakeStatus(socket: TLSSocket, signal: AbortSignal): Promise<void> {
  const byte = await firstByte(socket, signal)
  if (byte === bytes.welcome) return
  const how =
    byte === bytes.full
      ? 'its limit on connections from this node is reached'
      : 'it does not accept the certificate of this node'
  throw new Fault('peer-refused', `Cannot connect to the node at ${socket.remoteAddress}: ${how}`, {
    hint: 'Run "cluster" on that node to see its refusals, then renew this node\'s certificate or join it again.',
  })
}

async function firstByte(socket: TLSSocket, signal: AbortSignal): Promise<number | undefined> {
  return await new Promise((resolve, reject) => {
    const done = (end: () => void): void => {
      socket.off('readable', onReadable)
      socket.off('error', onError)
      socket.off('close', onClose)
      signal.removeEventListener('abort', onAbort)
      end()
    }
    const onReadable = (): void => {
      const read = socket.read(1) as Uint8Array | null
      if (read !== null) done(() => resolve(read[0]))
    }
    const onError = (error: Error): void => done(() => reject(error))
    const onClose = (): void => done(() => reject(new Error('the other side closed the connection')))
    const onAbort = (): void => done(() => reject(signal.reason as Error))
    socket.on('readable', onReadable)
    socket.on('error', onError)
    socket.on('close', onClose)
    signal.addEventListener('abort', onAbort, { once: true })
    if (signal.aborted) onAbort()
    else onReadable()
  })
}
