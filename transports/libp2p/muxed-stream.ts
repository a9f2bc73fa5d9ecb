// Adapts a libp2p stream to PeerStream. All sends go through here; backpressure uses only `idle` and
// `writeBufferLength`.
import { Fault } from '../../runtime/faults/fault.ts'
import { thrownError } from './thrown-error.ts'
import type { Stream, StreamMessageEvent } from '@libp2p/interface'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type {
  NodeKind,
  PeerId,
  PeerStream,
  Purpose,
  StreamListener,
} from '../../runtime/contracts/transport.ts'
import type { SecureConnection } from './secure-connection.ts'

/** High-water mark of libp2p's queue. Further data is buffered here. */
export const handedBytesMax: number = 262_144
/** Smaller chunks are coalesced: libp2p handles long chunk lists badly and loses data on very long ones. */
export const pieceBytesMin: number = 4_096
export const togetherBytesMax: number = 65_536
/** Timeout for the peer to read the remaining data and close its side. */
export const closeMsMax: number = 5_000

export interface MuxedInit {
  readonly stream: Stream
  readonly connection: SecureConnection
  readonly clock: Clock
  readonly peer: PeerId
  readonly purpose: Purpose
  readonly isDialled: boolean
  readonly way: 'direct' | 'relayed'
  readonly address: string
  /** Called once, after the listener's `closed`. */
  ended(): void
}

export class MuxedStream implements PeerStream {
  readonly peer: PeerId
  readonly kind: NodeKind
  readonly purpose: Purpose
  readonly isDialled: boolean
  readonly way: 'direct' | 'relayed'
  readonly address: string
  readonly #stream: Stream
  readonly #connection: SecureConnection
  readonly #clock: Clock
  readonly #ended: () => void
  readonly #onDrain = (): void => {
    this.#handedBytes = this.#stream.writeBufferLength
    this.#notifyDrained()
  }
  #waiting: Uint8Array[] = []
  #waitingBytes = 0
  /** Upper bound on the bytes passed to libp2p and not yet sent. */
  #handedBytes = 0
  #isPumpDue = false
  #needsDrain = false
  #listener: StreamListener | undefined
  #closing: Alarm | undefined
  #isPeerDone = false
  #isOver = false
  #fault: Error | undefined

  constructor(init: MuxedInit) {
    this.peer = init.peer
    this.kind = init.connection.proven.kind
    this.purpose = init.purpose
    this.isDialled = init.isDialled
    this.way = init.way
    this.address = init.address
    this.#stream = init.stream
    this.#connection = init.connection
    this.#clock = init.clock
    this.#ended = () => init.ended()
    this.#connection.drainListeners.add(this.#onDrain)
    // Deferred: libp2p queues data sent inside the event and does not recheck its queue.
    this.#stream.addEventListener('idle', () => this.#pumpSoon())
    this.#stream.addEventListener('remoteCloseWrite', () => {
      this.#isPeerDone = true
      this.close()
    })
    this.#stream.addEventListener('close', ({ error, local }) => this.#close(error, local === true))
    if (this.#stream.status !== 'open') this.#clock.soon(() => this.#close(undefined, false))
  }

  get queuedBytes(): number {
    if (this.#isOver) return 0
    // The connection's buffer also holds libp2p's own traffic.
    const below = this.#stream.writeBufferLength + this.#connection.unsentBytes
    return this.#waitingBytes + Math.min(this.#handedBytes, below)
  }

  write(bytes: Uint8Array): void {
    if (this.#isOver || this.#closing !== undefined || bytes.byteLength === 0) return
    this.#waiting.push(bytes)
    this.#waitingBytes += bytes.byteLength
    this.#needsDrain = true
    // Send large chunks immediately and batch small ones per turn.
    if (this.#waitingBytes >= pieceBytesMin) this.#pump()
    else this.#pumpSoon()
  }

  listen(listener: StreamListener): void {
    this.#listener = listener
    if (this.#stream.readBufferLength > 0 || !this.#isOver) {
      this.#stream.addEventListener('message', (event) => this.#onMessage(event))
    }
    // Buffered data is delivered in a microtask, and `closed` must follow it.
    if (this.#isOver) this.#clock.later(() => listener.closed(this.#fault))
    else if (this.#needsDrain) this.#clock.soon(() => this.#notifyDrained())
  }

  close(): void {
    if (this.#isOver || this.#closing !== undefined) return
    this.#closing = this.#clock.alarm(this.#clock.now() + closeMsMax, () =>
      this.abort(broken(this, `the other side did not close its end within ${closeMsMax} ms`)),
    )
    this.#pump()
  }

  abort(why: Error): void {
    if (this.#isOver) return
    this.#fault = why
    this.#stream.abort(why)
  }

  #onMessage({ data }: StreamMessageEvent): void {
    const listener = this.#listener
    if (listener === undefined) return
    if (data instanceof Uint8Array) listener.data(data)
    else for (const bytes of data) listener.data(bytes)
  }

  #pumpSoon(): void {
    if (this.#isPumpDue) return
    this.#isPumpDue = true
    this.#clock.soon(() => {
      this.#isPumpDue = false
      this.#pump()
    })
  }

  #pump(): void {
    const stream = this.#stream
    while (!this.#isOver && this.#waiting.length > 0 && stream.writeBufferLength <= handedBytesMax) {
      try {
        const piece = this.#take()
        this.#handedBytes += piece.byteLength
        stream.send(piece)
      } catch {
        // The stream has closed; the close event handles cleanup.
        return
      }
    }
    if (this.#closing !== undefined && this.#waiting.length === 0 && stream.writeStatus === 'writable')
      this.#end()
    this.#notifyDrained()
  }

  /** Returns the next chunk, coalescing small ones. */
  #take(): Uint8Array {
    let bytes = 0
    let count = 0
    for (const piece of this.#waiting) {
      const isLarge = piece.byteLength >= pieceBytesMin
      if (count > 0 && (isLarge || bytes + piece.byteLength > togetherBytesMax)) break
      bytes += piece.byteLength
      count++
      if (isLarge) break
    }
    const taken = count === 1 ? this.#waiting[0] : undefined
    const whole = taken ?? Buffer.concat(this.#waiting.slice(0, count), bytes)
    this.#waiting.splice(0, count)
    this.#waitingBytes -= bytes
    return whole
  }

  #end(): void {
    void this.#stream.close().catch((error: unknown) => {
      this.#stream.abort(thrownError(error))
    })
  }

  #notifyDrained(): void {
    if (!this.#needsDrain || this.#isOver || this.#listener === undefined || this.queuedBytes > 0) return
    this.#needsDrain = false
    this.#listener.drained()
  }

  #close(error: Error | undefined, isLocal: boolean): void {
    if (this.#isOver) return
    const isOrderly = error === undefined && (this.#isPeerDone || this.#closing !== undefined)
    if (!isOrderly)
      this.#fault ??= broken(
        this,
        isLocal ? (error?.message ?? 'it was closed locally') : reasonOf(error),
        error,
      )
    this.#isOver = true
    this.#closing?.cancel()
    this.#waiting = []
    this.#waitingBytes = 0
    this.#connection.drainListeners.delete(this.#onDrain)
    this.#listener?.closed(this.#fault)
    this.#ended()
  }
}

function reasonOf(error: Error | undefined): string {
  if (error === undefined) return 'the connection was lost'
  return error.name === 'StreamResetError' ? 'it was reset by the peer' : error.message
}

function broken({ purpose, peer, address }: PeerStream, reason: string, cause?: Error): Fault {
  return new Fault('stream-broken', `Cannot use the ${purpose} stream to ${peer} at ${address}: ${reason}`, {
    hint: 'Reconnect and resend any unacknowledged data.',
    ...(cause === undefined ? {} : { cause }),
  })
}
