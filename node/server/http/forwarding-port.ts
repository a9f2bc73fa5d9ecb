// The port of a parent process, which hands its connections to children. While none can serve, a connection waits.
import { createServer as createHttpServer } from 'node:http'
import { createServer } from 'node:net'
import { bindAddress } from './listener.ts'
import { processConnectionCap } from './limits/connection-cap.ts'
import type { AddressInfo, Socket } from 'node:net'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { HttpOptions } from './http-options.ts'

export class ForwardingPort {
  readonly #server = createServer({ pauseOnConnect: true }, (socket) => this.accept(socket))
  readonly #waiting: Socket[] = []
  readonly #waitingMax = processConnectionCap().max
  #handler: ((socket: Socket) => void) | undefined

  /** @throws {Fault} `address-invalid` `address-unusable` `tls-required` */
  async open(options: HttpOptions): Promise<AddressInfo> {
    await bindAddress(this.#server, options)
    return this.#server.address() as AddressInfo
  }

  hold(): void {
    this.#handler = undefined
  }

  serve(handler: (socket: Socket) => void): void {
    this.#handler = handler
    for (const socket of this.#waiting.splice(0)) handler(socket)
  }

  /** Responds to every request with the reason why no version runs. */
  refuse(error: Fault): void {
    const http = createHttpServer((_, response) =>
      response
        .writeHead(503, { 'content-type': 'application/json', connection: 'close' })
        .end(JSON.stringify({ error })),
    )
    this.serve((socket) => {
      http.emit('connection', socket)
      socket.resume()
    })
  }

  close(): void {
    if (this.#server.listening) this.#server.close()
    this.serve((socket) => socket.destroy())
  }

  accept(socket: Socket): void {
    socket.on('error', () => socket.destroy())
    if (this.#handler !== undefined) this.#handler(socket)
    else if (this.#waiting.length < this.#waitingMax) this.#waiting.push(socket)
    else socket.destroy()
  }
}
