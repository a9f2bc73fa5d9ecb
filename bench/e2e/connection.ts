// A keep-alive HTTP/1.1 connection that costs little, because the load generator shares the cores with the servers.
import { connect } from 'node:net'
import type { Socket } from 'node:net'

export class Connection {
  readonly #port: number
  readonly #headers: string
  /** By port. A client that sends to the owner has a socket to each node. */
  readonly #sockets = new Map<number, Socket>()
  #current: Socket | undefined
  #pending: PromiseWithResolvers<unknown> | undefined
  #received = ''

  /** @param headers lines that end in CRLF */
  constructor(port: number, headers = '') {
    this.#port = port
    this.#headers = `host: 127.0.0.1:${port}\r\ncontent-type: application/json\r\n${headers}`
    this.#open(port)
  }

  /** One request at a time. Rejects unless the status is 2xx. */
  post(path: string, body: unknown, port: number = this.#port): Promise<unknown> {
    return this.request('POST', path, body, port)
  }

  request(method: string, path: string, body?: unknown, port: number = this.#port): Promise<unknown> {
    const socket = this.#sockets.get(port) ?? this.#open(port)
    this.#current = socket
    const json = body === undefined ? '' : JSON.stringify(body)
    this.#pending = Promise.withResolvers()
    socket.write(
      `${method} ${path} HTTP/1.1\r\n${this.#headers}content-length: ${json.length}\r\n\r\n${json}`,
    )
    return this.#pending.promise
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.destroy()
  }

  #open(port: number): Socket {
    // A server may close a socket that is idle while another is in use.
    const fail = (error: Error): void => {
      if (this.#sockets.get(port) === socket) this.#sockets.delete(port)
      if (this.#current === socket) this.#pending?.reject(error)
    }
    const socket: Socket = connect({ port, host: '127.0.0.1', noDelay: true, timeout: 60_000 })
      .setEncoding('latin1')
      .on('data', (text: string) => this.#take(text))
      .on('timeout', () => socket.destroy(new Error('no reply within a minute')))
      .on('error', fail)
      .on('close', () => fail(new Error('the connection closed')))
    this.#sockets.set(port, socket)
    return socket
  }

  #take(text: string): void {
    const received = (this.#received += text)
    const start = received.indexOf('\r\n\r\n') + 4
    if (start < 4) return
    const length = /^content-length: *(\d+)/im.exec(received.slice(0, start))?.[1]
    const rest = received.slice(start)
    if (length === undefined ? !rest.endsWith('0\r\n\r\n') : rest.length < Number(length)) return
    // In a chunked reply, sizes and data alternate; the JSON here has no line breaks.
    const body =
      length === undefined
        ? rest
            .split('\r\n')
            .filter((_, index) => index % 2 === 1)
            .join('')
        : rest
    this.#received = ''
    if (received[9] === '2') this.#pending?.resolve(JSON.parse(body))
    else this.#pending?.reject(new Error(`${received.slice(9, 12)} ${body.slice(0, 200)}`))
  }
}
