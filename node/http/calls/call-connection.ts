// Serves the calls on one connection, one at a time, until its owner passes the connection on.
import { setMaxListeners } from 'node:events'
import { CallReader } from './call-format.ts'
import type { Socket } from 'node:net'
import type { ThreadCounts } from '../request-counts.ts'
import type { Call, CallResponse } from './call-format.ts'

export interface ConnectionOwner {
  readonly counts: ThreadCounts
  readonly bodyBytesMax: number
  /** Must lead to one `respond`. */
  serve(connection: CallConnection, call: Call): void
  /** The next request is not a call. */
  other(connection: CallConnection): void
  /** A response is written, and nothing more has arrived. */
  idle(connection: CallConnection): void
  closed(connection: CallConnection): void
}

const empty = Buffer.alloc(0)

export class CallConnection {
  readonly id: number
  readonly socket: Socket
  /** Consecutive calls that another thread would have served with less work. */
  misplaced = 0
  hasResponded = false
  /** When the state last changed. */
  sinceMs: number = performance.now()
  state: 'idle' | 'reading' | 'calling' | 'writing' | 'gone' = 'idle'
  readonly #owner: ConnectionOwner
  readonly #reader: CallReader
  readonly #closed = new AbortController()
  #unread: Buffer = empty

  constructor(id: number, socket: Socket, owner: ConnectionOwner) {
    this.id = id
    this.socket = socket
    this.#owner = owner
    this.#reader = new CallReader(owner.bodyBytesMax)
    setMaxListeners(0, this.#closed.signal)
    socket.on('data', this.#take).on('end', this.#end).on('close', this.#close).on('error', ignore)
  }

  get closed(): AbortSignal {
    return this.#closed.signal
  }

  /** Marks a call as in progress. Bytes that arrive wait for its response. */
  begin(): void {
    this.#enter('calling')
    this.#owner.counts.begin()
  }

  respond({ status, text }: CallResponse): void {
    if (this.state !== 'calling') return
    this.#owner.counts.end(status)
    this.hasResponded = true
    this.#enter('writing')
    this.socket.write(text)
    if (this.socket.writableLength === 0) this.#written()
    else this.socket.write(empty, () => this.#written())
  }

  /** Stops serving. The socket is paused, and holds the bytes that were not part of a call. */
  detach(): Socket {
    const { socket } = this
    this.#leave()
    socket.pause().off('data', this.#take).off('end', this.#end).off('close', this.#close)
    if (this.#unread.length > 0) socket.unshift(this.#unread)
    return socket
  }

  #written(): void {
    if (this.state !== 'writing') return
    this.state = 'idle'
    if (this.#unread.length === 0) return this.#owner.idle(this)
    this.socket.resume()
    this.#read()
  }

  readonly #take = (chunk: Buffer): void => {
    this.#unread = this.#unread.length === 0 ? chunk : Buffer.concat([this.#unread, chunk])
    if (this.state === 'idle' || this.state === 'reading') this.#read()
    else this.socket.pause()
  }

  #read(): void {
    const call = this.#reader.read(this.#unread)
    if (call === 'other') this.#owner.other(this)
    else if (call !== 'incomplete') {
      this.#unread = empty
      this.begin()
      this.#owner.serve(this, call)
    } else if (this.state === 'idle') this.#enter('reading')
  }

  /** As in Node.js's server, a client that stops sending has given up. */
  readonly #end = (): void => {
    this.socket.destroySoon()
    this.#close()
  }

  readonly #close = (): void => {
    if (this.state === 'gone') return
    this.#leave()
    this.#closed.abort()
    this.#owner.closed(this)
  }

  #leave(): void {
    if (this.state === 'calling') this.#owner.counts.end()
    this.state = 'gone'
  }

  #enter(state: CallConnection['state']): void {
    this.state = state
    this.sinceMs = performance.now()
  }
}

/** A `close` event follows every error. */
function ignore(): void {}
