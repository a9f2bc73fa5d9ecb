// Connection reversal: asks a peer, over a relay, to dial back directly. A node behind a NAT can still dial out.
import { withTimeout } from '../cancellation.ts'
import { addressCharactersMax, dialAddress, isDirect } from '../node-address.ts'
import { thrownError } from '../thrown-error.ts'
import type { Connection, Stream } from '@libp2p/interface'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { DialTarget, PeerId, Purpose } from '../../../runtime/contracts/transport.ts'

export const connectBackProtocol = '/troupe/connect-back/1'

/** Addresses that a node offers when it asks a peer to connect directly. */
export const backAddressesMax: number = 8
/** Request size, including separators. */
export const connectBackBytesMax: number = 8_192
/** Concurrent requests per connection, and in total. */
export const connectBacksMax: number = 1
export const connectBacksTotalMax: number = 64
/** Timeout of a connect-back. */
export const backMsMax: number = 15_000

const no = 0
const yes = 1
const purposes: Readonly<Record<string, Purpose>> = { main: 'main', bulk: 'bulk' }

export interface ConnectBackInit {
  readonly clock: Clock
  /** Dials directly and passes the stream to the transport's listener. */
  dial(target: DialTarget, purpose: Purpose, signal: CancelSignal): Promise<void>
}

/** Serves connect-back requests. */
export class ConnectBackServer {
  readonly #init: ConnectBackInit
  #count = 0

  constructor(init: ConnectBackInit) {
    this.#init = init
  }

  /** Reads one request, dials, and responds with the outcome. */
  async handle(stream: Stream, connection: Connection): Promise<void> {
    if (this.#count >= connectBacksTotalMax) return stream.abort(new Error('too many connect-back requests'))
    this.#count++
    try {
      await withTimeout({ clock: this.#init.clock, limitMs: backMsMax }, async (signal) => {
        const request = await readRequest(stream, signal)
        stream.send(Uint8Array.of(await this.#try(request, connection.remotePeer.toString(), signal)))
        await stream.close({ signal })
      })
    } catch (error) {
      stream.abort(thrownError(error))
    } finally {
      this.#count--
    }
  }

  /** Only the requester can be reached: any other peer fails the certificate check. */
  async #try({ purpose, addresses }: ConnectBackRequest, peer: PeerId, signal: AbortSignal): Promise<number> {
    try {
      await this.#init.dial({ peer, addresses }, purpose, signal)
      return yes
    } catch {
      return no
    }
  }
}

export interface ConnectBackRequest {
  readonly purpose: Purpose
  readonly addresses: readonly string[]
}

/** Sends a request. Returns true if the peer opened a direct stream, which arrives through `opened`. */
export async function requestConnectBack(
  stream: Stream,
  request: ConnectBackRequest,
  signal: AbortSignal,
): Promise<boolean> {
  const lines = [request.purpose, ...request.addresses.slice(0, backAddressesMax)]
  stream.send(new TextEncoder().encode(lines.join('\n')))
  const answer = readAll(stream, 1, signal)
  await stream.close({ signal })
  return (await answer)[0] === yes
}

async function readRequest(stream: Stream, signal: AbortSignal): Promise<ConnectBackRequest> {
  const text = new TextDecoder().decode(await readAll(stream, connectBackBytesMax, signal))
  const [first = '', ...addresses] = text.split('\n')
  const purpose = Object.hasOwn(purposes, first) ? purposes[first] : undefined
  if (purpose === undefined || addresses.length === 0 || addresses.length > backAddressesMax) {
    throw new Error('the request is malformed')
  }
  for (const address of addresses) {
    if (address.length > addressCharactersMax || !isDirect(dialAddress(address, undefined))) {
      throw new Error('the request contains an address that is not direct')
    }
  }
  return { purpose, addresses }
}

/** Reads until the peer closes its write side. */
async function readAll(stream: Stream, bytesMax: number, signal: AbortSignal): Promise<Uint8Array> {
  return await new Promise((resolve, reject) => {
    const parts: Uint8Array[] = []
    let bytes = 0
    stream.addEventListener('message', ({ data }) => {
      bytes += data.byteLength
      if (bytes > bytesMax) reject(new Error(`received more than ${bytesMax} bytes`))
      else parts.push(data instanceof Uint8Array ? data.slice() : data.slice())
    })
    stream.addEventListener('remoteCloseWrite', () => resolve(Buffer.concat(parts)))
    stream.addEventListener('close', ({ error }) => reject(error ?? new Error('the stream is closed')))
    signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true })
  })
}
