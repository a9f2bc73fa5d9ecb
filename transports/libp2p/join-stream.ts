// One request and response between a joining node and a member, on a dedicated TLS socket with size and time limits.
import { Fault } from '../../runtime/faults/fault.ts'
import { channelBindingBytes, channelBindingLabel } from './identity/tls-options.ts'
import type { TLSSocket } from 'node:tls'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { PeerId, PeerStream, StreamListener } from '../../runtime/contracts/transport.ts'

/** Size limit in each direction. */
export const joinStreamBytesMax: number = 262_144
/** Maximum lifetime of the stream. */
export const joinStreamMsMax: number = 15_000

export interface JoinStreamInit {
  readonly socket: TLSSocket
  readonly clock: Clock
  /** Empty on the server, because the client is unauthenticated. */
  readonly peer: PeerId
  readonly isDialled: boolean
  readonly address: string
  readonly ended?: ((fault: Error | undefined) => void) | undefined
}

export class JoinStream implements PeerStream {
  readonly peer: PeerId
  readonly purpose = 'foyer'
  readonly isDialled: boolean
  readonly way = 'direct'
  readonly address: string
  /** TLS channel binding: 32 bytes unique to this connection. A signature over them cannot be replayed on another. */
  readonly binding: Uint8Array
  readonly #socket: TLSSocket
  readonly #alarm: Alarm
  readonly #ended: ((fault: Error | undefined) => void) | undefined
  #listener: StreamListener | undefined
  #fault: Error | undefined
  #receivedBytes = 0
  #sentBytes = 0
  #isClosing = false
  #isPeerDone = false
  #isOver = false

  constructor({ socket, clock, peer, isDialled, address, ended }: JoinStreamInit) {
    this.peer = peer
    this.isDialled = isDialled
    this.address = address
    this.binding = Uint8Array.from(
      socket.exportKeyingMaterial(channelBindingBytes, channelBindingLabel, Buffer.alloc(0)),
    )
    this.#socket = socket
    this.#ended = ended
    this.#alarm = clock.alarm(clock.now() + joinStreamMsMax, () =>
      this.#overrun(`it took more than ${joinStreamMsMax} ms`),
    )
    socket.setTimeout(0)
    socket.on('error', (error: Error) => (this.#fault ??= broken(error.message)))
    socket.once('end', () => (this.#isPeerDone = true))
    socket.once('close', () => this.#close())
  }

  get queuedBytes(): number {
    return this.#isOver ? 0 : this.#socket.writableLength
  }

  write(bytes: Uint8Array): void {
    if (this.#isClosing || this.#isOver || bytes.byteLength === 0) return
    this.#sentBytes += bytes.byteLength
    if (this.#sentBytes > joinStreamBytesMax)
      return this.#overrun(`more than ${joinStreamBytesMax} bytes were written to it`)
    this.#socket.write(bytes, () => {
      if (this.#socket.writableLength === 0 && !this.#isOver) this.#listener?.drained()
    })
  }

  listen(listener: StreamListener): void {
    this.#listener = listener
    if (this.#isOver) return listener.closed(this.#fault)
    this.#socket.on('data', (bytes: Uint8Array) => {
      this.#receivedBytes += bytes.byteLength
      if (this.#receivedBytes > joinStreamBytesMax)
        this.#overrun(`received more than ${joinStreamBytesMax} bytes`)
      else listener.data(bytes)
    })
  }

  close(): void {
    if (this.#isOver) return
    this.#isClosing = true
    this.#socket.end()
    // Discard incoming data while closing. The lifetime limit bounds the wait for a peer that does not read.
    if (this.#listener === undefined) this.#socket.resume()
  }

  abort(why: Error): void {
    if (this.#isOver) return
    this.#fault = why
    this.#socket.destroy()
  }

  #overrun(reason: string): void {
    this.abort(
      new Fault('stream-broken', `Cannot use the join stream with ${this.address}: ${reason}`, {
        hint: 'Send one request and one response on a join stream, then close it.',
      }),
    )
  }

  #close(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#alarm.cancel()
    if (!this.#isClosing && !this.#isPeerDone) this.#fault ??= broken('the connection was lost')
    const isUnanswered = this.isDialled && this.#receivedBytes === 0
    if (isUnanswered) this.#fault ??= broken('it was closed without a response')
    this.#ended?.(this.#fault)
    this.#listener?.closed(this.#fault)
  }
}

function broken(reason: string): Fault {
  return new Fault('stream-broken', `Cannot use the join stream: ${reason}`, {
    hint: 'Retry; the token is consumed only when the member responds.',
  })
}
