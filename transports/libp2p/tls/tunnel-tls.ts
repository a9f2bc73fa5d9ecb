// End-to-end TLS on a stream through mesh relays, with the certificates and checks of a direct connection.
import { Duplex } from 'node:stream'
import { LayeredStream } from '../../mesh/tunnels/layered-stream.ts'
import { withTimeout } from '../cancellation.ts'
import { dialFailed } from '../dial-failure.ts'
import { upgradeMsMax } from '../stack.ts'
import { thrownError } from '../thrown-error.ts'
import { acceptInnerTls, connectInnerTls } from './inner-handshake.ts'
import type { TLSSocket } from 'node:tls'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../../runtime/contracts/transport.ts'
import type { ConnectionExpiry } from './connection-expiry.ts'
import type { SecureContexts } from './secure-contexts.ts'

export interface TunnelTlsDeps {
  readonly contexts: SecureContexts
  readonly expiry: ConnectionExpiry
  readonly clock: Clock
}

/** @throws {Fault} `peer-unreachable` `peer-refused` */
export async function secureTunnel(
  below: PeerStream,
  { contexts, expiry, clock }: TunnelTlsDeps,
  outer: CancelSignal,
): Promise<PeerStream> {
  const stream = new TunnelTlsStream(below, clock)
  try {
    const { socket, proven } = await withTimeout({ clock, limitMs: upgradeMsMax, outer }, async (signal) => {
      signal.throwIfAborted()
      signal.addEventListener('abort', () => stream.abort(thrownError(signal.reason)), { once: true })
      const handshake = below.isDialled ? connectInnerTls : acceptInnerTls
      return await handshake(stream.encrypted, { contexts, expected: below.peer, signal })
    })
    if (socket.destroyed) throw new Error('the connection closed in the handshake')
    stream.start(socket)
    expiry.track({
      proven,
      abort: (why) => stream.abort(why),
      addEventListener: (type, listener) => void socket.once(type, listener),
    })
    return new LayeredStream(stream, clock, { kind: proven.kind })
  } catch (error) {
    stream.abort(thrownError(error))
    throw dialFailed(`connect to ${below.peer}`, [{ address: below.address, error }])
  }
}

class TunnelTlsStream extends LayeredStream {
  /** The stream below, as TLS needs it. It never blocks: writers watch `queuedBytes`. */
  readonly encrypted = new Duplex({
    read: () => undefined,
    write: (chunk: Uint8Array, _encoding, done) => {
      this.below.write(chunk)
      done()
    },
    final: (done) => {
      this.below.close()
      done()
    },
  }).on('error', () => undefined)

  #socket: TLSSocket | undefined = undefined

  start(socket: TLSSocket): void {
    this.#socket = socket
    socket.on('data', (bytes: Uint8Array) => this.deliver(bytes))
    socket.on('error', (error: Error) => this.abort(error))
    const end = (): void => {
      this.below.close()
      this.finish(undefined)
    }
    socket.on('end', end).on('close', end)
  }

  override get queuedBytes(): number {
    return this.isOver ? 0 : (this.#socket?.writableLength ?? 0) + this.below.queuedBytes
  }

  override write(bytes: Uint8Array): void {
    if (this.#socket?.writable !== true || bytes.byteLength === 0) return
    this.needsDrain = true
    this.#socket.write(bytes, () => this.notifyDrained())
  }

  override close(): void {
    this.#socket?.end()
  }

  protected override receive(bytes: Uint8Array): void {
    this.encrypted.push(Buffer.from(bytes))
  }

  /** After a clean close, TLS still has to decrypt what has arrived. */
  protected override belowClosed(fault: Error | undefined): void {
    if (fault === undefined) this.encrypted.push(null)
    else this.finish(fault)
  }

  protected override finish(fault: Error | undefined): void {
    super.finish(fault)
    this.#socket?.destroy()
    this.encrypted.destroy()
  }
}
