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
  const memory = new Reservation()
  let bytes = 0
  /** Of the current message; undefined until it is large enough to matter. */
  let sender: 'checking' | 'anonymous' | 'authenticated' | undefined
  const refuse = (code: number, reason: string): void => {
    socket.close(code, reason)
    socket.terminate()
  }
  const identify = async (): Promise<void> => {
    sender = 'checking'
    socket.pause()
    const found = (await isAnonymous().catch(() => true)) ? 'anonymous' : 'authenticated'
    if (sender === 'checking') sender = found
    socket.resume()
    check()
  }
  const check = (): void => {
    if (bytes <= smallRequestBytes || sender === 'checking' || connection.destroyed) return
    if (sender === undefined) void identify()
    else if (sender === 'anonymous' && bytes > anonymousFrameBytesMax)
      refuse(1009, `auth-required: a frame of more than ${anonymousFrameBytesMax} bytes needs a token`)
    else if (!memory.resize(bytes, 0, sender === 'anonymous'))
      refuse(1013, `requests-full: ${memoryRefusal().message}`)
  }
  const reset = (): void => {
    bytes = 0
    sender = undefined
    memory.release()
  }
  socket.prependListener('message', reset).on('close', reset)
  // Control frames are not buffered. A client's has a header of 6 bytes.
  for (const event of ['ping', 'pong'])
    socket.on(event, (data: Buffer) => (bytes = Math.max(0, bytes - data.length - 6)))
  // It counts a chunk before `ws` reads it, so that a completed message leaves nothing counted.
  connection.prependListener('data', (chunk: Buffer) => (bytes += chunk.length))
  connection.on('data', check)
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
