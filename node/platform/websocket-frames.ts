// Writes a small WebSocket message as one buffer, header included, which any number of sockets can share.
import { invariant } from '../../runtime/base/invariant.ts'
import type { Duplex } from 'node:stream'
import type { WebSocket } from 'ws'

/** Larger messages are left to `ws`, which does not copy them. At three bytes each, their length fits in 16 bits. */
const charactersMost = 16_384

const connections = new WeakMap<WebSocket, Duplex>()

/** Lets `sendMessage` write to the connection of a server's socket. Any other socket gets its messages through `send`. */
export function writeDirectly(socket: WebSocket, connection: Duplex): void {
  invariant(socket.extensions === '', 'ws queues compressed frames, which a direct write would pass')
  connections.set(socket, connection)
}

/** @returns the frame, if one was built, for `sendFrame` to other sockets */
export function sendMessage(socket: WebSocket, data: string | Uint8Array): Buffer | undefined {
  const frame = data.length <= charactersMost && connections.has(socket) ? frameOf(data) : undefined
  if (frame === undefined) socket.send(data)
  else sendFrame(socket, frame)
  return frame
}

/** @returns false if the socket takes no frames */
export function sendFrame(socket: WebSocket, frame: Buffer): boolean {
  const connection = connections.get(socket)
  if (socket.readyState === socket.OPEN) connection?.write(frame)
  return connection !== undefined
}

/** A server's frames are not masked, so they are the same for every client. See RFC 6455, section 5.2. */
function frameOf(data: string | Uint8Array): Buffer {
  const isText = typeof data === 'string'
  const length = isText ? Buffer.byteLength(data) : data.length
  const start = length < 126 ? 2 : 4
  const frame = Buffer.allocUnsafe(start + length)
  frame[0] = isText ? 0x81 : 0x82
  frame[1] = Math.min(length, 126)
  if (start === 4) frame.writeUInt16BE(length, 2)
  if (isText) frame.write(data, start)
  else frame.set(data, start)
  return frame
}
