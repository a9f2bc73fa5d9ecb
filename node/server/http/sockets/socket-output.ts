// Writes the frames of one WebSocket, and notices when its client falls behind.
import { toJson } from '../../../platform/json/to-json.ts'
import { sendInParts, sendWhole } from './frame-parts.ts'
import type { IncomingMessage } from 'node:http'
import type { WebSocket } from 'ws'
import type { ServerFrame } from '../../../client/protocol.ts'

/** Unsent bytes at which a slow client is disconnected. */
export const socketBufferBytesMax = 16_777_216
/** Unsent bytes at which streams pause, whatever their credit, and watches skip changes. */
const pauseBytes = 1_048_576

export class SocketOutput {
  /** The client has asked for large frames in parts. */
  sendsParts = false
  readonly socket: WebSocket
  readonly #request: IncomingMessage
  readonly #onSlow: () => void
  /** Watches that have skipped a change, and get a snapshot once the client has read what was sent. */
  #behind: Set<() => void> | undefined

  constructor(socket: WebSocket, request: IncomingMessage, onSlow: () => void) {
    this.socket = socket
    this.#request = request
    this.#onSlow = onSlow
  }

  get isBehind(): boolean {
    return this.socket.bufferedAmount > pauseBytes
  }

  send(frame: ServerFrame, flushed?: () => void): void {
    const socket = this.socket
    if (socket.readyState !== socket.OPEN) return
    if (socket.bufferedAmount > socketBufferBytesMax) this.#onSlow()
    else
      this.write(
        'codec' in frame && frame.codec !== undefined ? JSON.stringify(frame) : toJson(frame),
        flushed,
      )
  }

  write(text: string, flushed?: () => void): void {
    if (this.sendsParts) sendInParts(this.socket, text, flushed)
    else sendWhole(this.socket, text, flushed)
  }

  whenDrained(drained: () => void): void {
    if (this.#behind === undefined) {
      const behind = (this.#behind = new Set<() => void>())
      this.#request.socket.once('drain', () => {
        this.#behind = undefined
        for (const resume of behind) resume()
      })
    }
    this.#behind.add(drained)
  }
}
