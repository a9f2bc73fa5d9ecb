// Bounds the memory of the WebSocket messages that are still arriving, and of those that apps parse.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { Reservation, ValueCounter, smallRequestBytes } from './request-memory.ts'
import { memoryRefusal } from '../../../platform/memory/memory-budget.ts'
import type { Duplex } from 'node:stream'
import type { WebSocket } from 'ws'

/** Bytes of a WebSocket frame without a token. */
const anonymousFrameBytesMax = 262_144

/** Closes a socket whose message needs a token or does not fit in memory. Reading pauses while the token is checked. */
export function limitFrames(
  socket: WebSocket,
  connection: Duplex,
  isAnonymous: () => Promise<boolean>,
): void {
  const limit = new FrameLimit(socket, connection, isAnonymous)
  limits.set(socket, limit).set(connection, limit)
  socket.prependListener('message', reset).on('close', reset).on('ping', discount).on('pong', discount)
  // It counts a chunk before `ws` reads it, so that a completed message leaves nothing counted.
  connection.prependListener('data', count).on('data', check)
}

// All sockets share these listeners, which find their limit here.
const limits = new WeakMap<WebSocket | Duplex, FrameLimit>()

function reset(this: WebSocket): void {
  limits.get(this)?.reset()
}

/** Control frames are not buffered. A client's has a header of 6 bytes. */
function discount(this: WebSocket, data: Buffer): void {
  limits.get(this)?.add(-data.length - 6)
}

function count(this: Duplex, chunk: Buffer): void {
  limits.get(this)?.add(chunk.length)
}

function check(this: Duplex): void {
  limits.get(this)?.check()
}

class FrameLimit {
  #bytes = 0
  readonly #socket: WebSocket
  readonly #connection: Duplex
  readonly #isAnonymous: () => Promise<boolean>
  #memory: Reservation | undefined
  /** Of the current message; undefined until it is large enough to matter. */
  #sender: 'checking' | 'anonymous' | 'authenticated' | undefined

  constructor(socket: WebSocket, connection: Duplex, isAnonymous: () => Promise<boolean>) {
    this.#socket = socket
    this.#connection = connection
    this.#isAnonymous = isAnonymous
  }

  add(bytes: number): void {
    this.#bytes = Math.max(0, this.#bytes + bytes)
  }

  check(): void {
    const bytes = this.#bytes
    if (bytes <= smallRequestBytes || this.#sender === 'checking' || this.#connection.destroyed) return
    if (this.#sender === undefined) void this.#identify()
    else if (this.#sender === 'anonymous' && bytes > anonymousFrameBytesMax)
      this.#refuse(1009, `auth-required: a frame of more than ${anonymousFrameBytesMax} bytes needs a token`)
    else if (!(this.#memory ??= new Reservation()).resize(bytes, 0, this.#sender === 'anonymous'))
      this.#refuse(1013, `requests-full: ${memoryRefusal().message}`)
  }

  reset(): void {
    this.#bytes = 0
    this.#sender = undefined
    this.#memory?.release()
  }

  #refuse(code: number, reason: string): void {
    this.#socket.close(code, reason)
    this.#socket.terminate()
  }

  async #identify(): Promise<void> {
    this.#sender = 'checking'
    this.#socket.pause()
    const found = (await this.#isAnonymous().catch(() => true)) ? 'anonymous' : 'authenticated'
    if (this.#sender === 'checking') this.#sender = found
    this.#socket.resume()
    this.check()
  }
}

/** Closes an app's socket instead of delivering a text message with too many JSON values. */
export function limitValues(socket: WebSocket): void {
  const emit = socket.emit.bind(socket)
  socket.emit = (event: string, ...args: unknown[]): boolean => {
    const [data, isBinary] = args
    try {
      if (event === 'message' && isBinary === false && Buffer.isBuffer(data)) new ValueCounter().add(data)
    } catch (error) {
      if (Fault.is(error)) socket.close(1009, `${error.code}: ${error.message}`)
      return false
    }
    return emit(event, ...args)
  }
}
