// One message of a room on its way to this node's sockets. Those that get the same bytes share one frame.
import { sendFrame, sendMessage } from '../../platform/websocket-frames.ts'
import type { WebSocket } from 'ws'

export class Delivery {
  readonly #data: string | Uint8Array
  /** By the id of the seat's operation. Most clients use the same few ids. */
  readonly #frames = new Map<number | undefined, Buffer | undefined>()

  constructor(data: string | Uint8Array) {
    this.#data = data
  }

  /** @param id of a seat's operation, whose data is JSON; undefined for a socket of another protocol */
  sendTo(socket: WebSocket, id?: number): void {
    const frame = this.#frames.get(id)
    if (frame !== undefined && sendFrame(socket, frame)) return
    const data = id === undefined ? this.#data : `{"type":"data","id":${id},"value":${this.#data as string}}`
    this.#frames.set(id, sendMessage(socket, data))
  }
}
