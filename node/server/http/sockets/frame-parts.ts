// Sends a large frame as several messages, so that a client on a slow link sees that data keeps arriving.
import { partPrefix } from '../../../client/protocol.ts'
import { sendMessage } from '../../../platform/websocket-frames.ts'
import type { WebSocket } from 'ws'

const partCharacters = 8_192

export function sendWhole(socket: WebSocket, text: string, flushed?: () => void): void {
  if (flushed === undefined) sendMessage(socket, text)
  else socket.send(text, flushed)
}

export function sendInParts(socket: WebSocket, text: string, flushed?: () => void): void {
  if (text.length <= partCharacters) return sendWhole(socket, text, flushed)
  let start = 0
  while (text.length - start > partCharacters) {
    // Half of a surrogate pair cannot be sent as UTF-8.
    const splitsPair = (text.codePointAt(start + partCharacters - 1) ?? 0) > 0xff_ff
    const end = start + partCharacters - (splitsPair ? 1 : 0)
    socket.send(partPrefix.more + text.slice(start, end))
    start = end
  }
  socket.send(partPrefix.last + text.slice(start), flushed)
}
