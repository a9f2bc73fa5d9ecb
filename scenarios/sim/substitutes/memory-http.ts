// Connects Node.js's own HTTP client and server through memory, so that both behave as they do on a network.
import { createServer } from 'node:http'
import { Duplex } from 'node:stream'
import { VirtualTimer } from './time.ts'
import type { RequestListener } from 'node:http'
import type { Socket } from 'node:net'
import type { Clock } from '../../../runtime/contracts/clock.ts'

class MemorySocket extends Duplex {
  readonly remoteAddress = '127.0.0.1'
  readonly connecting = false
  peer: MemorySocket | undefined = undefined
  readonly #clock: Clock
  #idle: VirtualTimer | undefined = undefined

  constructor(clock: Clock) {
    super()
    this.#clock = clock
    for (const name of ['setNoDelay', 'setKeepAlive', 'ref', 'unref']) Reflect.set(this, name, () => this)
  }

  setTimeout(ms: number, listener?: () => void): this {
    this.#idle?.close()
    if (ms === 0) return this
    this.#idle = new VirtualTimer(this.#clock, () => this.emit('timeout'), ms)
    return listener === undefined ? this : this.once('timeout', listener)
  }

  override _read(): void {}

  override _write(chunk: Buffer, _: string, done: () => void): void {
    this.#idle?.refresh()
    this.#send(chunk)
    done()
  }

  override _final(done: () => void): void {
    this.#send(null)
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#idle?.close()
    this.#send(null)
    done(error)
  }

  #send(chunk: Buffer | null): void {
    const { peer } = this
    if (peer === undefined) return
    // Nothing arrives at a process that is dead or frozen.
    peer.#clock.soon(() => {
      peer.#idle?.refresh()
      peer.push(chunk)
    })
  }
}

/** Returns the client's end of a connection that carries one request. */
export function connectInMemory(clocks: { client: Clock; server: Clock }, listener: RequestListener): Socket {
  const [client, server] = [new MemorySocket(clocks.client), new MemorySocket(clocks.server)]
  client.peer = server
  server.peer = client
  createServer((request, response) => {
    // The header would have the real date.
    response.sendDate = false
    response.shouldKeepAlive = false
    listener(request, response)
  }).emit('connection', server)
  return client as unknown as Socket
}
