// Runs the mutual TLS handshake over any libp2p stream, giving relayed connections end-to-end encryption.
import { addAbortListener } from 'node:events'
import { serviceCapabilities } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { messageDuplex } from '../message-duplex.ts'
import { TlsStream } from './tls-stream.ts'
import { acceptInnerTls, connectInnerTls } from './inner-handshake.ts'
import { thrownError } from '../thrown-error.ts'
import type {
  ConnectionEncrypter,
  MessageStream,
  SecureConnectionOptions,
  SecuredConnection,
  StreamMuxerFactory,
} from '@libp2p/interface'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { SecureContexts } from './secure-contexts.ts'
import type { ConnectionExpiry } from './connection-expiry.ts'

export interface EncrypterInit {
  readonly contexts: SecureContexts
  readonly clock: Clock
  readonly expiry: ConnectionExpiry
  /** Both sides use the same muxer, so it is not negotiated. */
  readonly muxer: StreamMuxerFactory
}

export const encrypterProtocol = '/troupe/tls/1'

export class TlsEncrypter implements ConnectionEncrypter {
  readonly protocol: string = encrypterProtocol
  readonly [serviceCapabilities]: string[] = ['@libp2p/connection-encryption']
  readonly #init: EncrypterInit

  constructor(init: EncrypterInit) {
    this.#init = init
  }

  get [Symbol.toStringTag](): string {
    return 'troupe-tls'
  }

  async secureInbound(stream: MessageStream, options?: SecureConnectionOptions): Promise<SecuredConnection> {
    return await this.#secure(stream, options, acceptInnerTls)
  }

  async secureOutbound(stream: MessageStream, options?: SecureConnectionOptions): Promise<SecuredConnection> {
    return await this.#secure(stream, options, connectInnerTls)
  }

  async #secure(
    stream: MessageStream,
    options: SecureConnectionOptions | undefined,
    handshake: typeof connectInnerTls,
  ): Promise<SecuredConnection> {
    const below = messageDuplex(stream, this.#init.clock)
    below.on('error', ignored)
    const signal = options?.signal ?? new AbortController().signal
    using _ = addAbortListener(signal, () => below.destroy(signal.reason as Error))
    try {
      const { contexts, clock, muxer, expiry } = this.#init
      const expected = options?.remotePeer?.toString()
      const { socket, proven } = await handshake(below, { contexts, expected, signal })
      const connection = new TlsStream({ stream, socket, proven, clock })
      expiry.track(connection)
      return { connection, remotePeer: peerIdFromString(proven.peer), streamMuxer: muxer }
    } catch (error) {
      stream.abort(thrownError(error))
      throw withCode(error)
    }
  }
}

/** libp2p keeps only the message of what an encrypter throws. */
function withCode(error: unknown): Error {
  const { code, message } = thrownError(error) as Error & { readonly code?: unknown }
  return new Error(typeof code === 'string' ? `${code}: ${message}` : message, { cause: error })
}

function ignored(): void {}
