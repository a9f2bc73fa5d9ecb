// One end of a TCP connection in virtual time. It drives a real `net.Socket` that has no handle.
import { Socket } from 'node:net'
import { outOfContext } from '../../../runtime/cell/context.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

/** A write completes once fewer bytes than this are on their way or unread, as with the buffers of a kernel. */
const windowBytes = 256 * 1_024
const segmentBytes = 64 * 1_024
/** Node.js sends ten keep-alive probes, a second apart. */
const probesMs = 10_000

export interface TcpLink {
  readonly clock: Clock
  readonly random: Random
  delayMs(): number
}

/** Node.js passes whole seconds to the system, and with 0 the system's delay stays: two hours on Linux. */
function keepAliveDelayMs(delayMs: number): number {
  return 1_000 * Math.floor(delayMs / 1_000) || 7_200_000
}

export function socketError(code: 'ECONNREFUSED' | 'ECONNRESET', address?: string): Error {
  const syscall = address === undefined ? 'read' : 'connect'
  return Object.assign(new Error(`${syscall} ${code} ${address ?? ''}`.trim()), { code, syscall })
}

export class TcpEnd {
  readonly socket: Socket
  readonly #link: TcpLink
  /** Runs a callback as the socket's process, which may be frozen or dead. */
  readonly #enter: (run: () => void) => void
  /** `abandoned`: the peer has forgotten the connection, which this end learns only if it sends something. */
  #phase: 'connecting' | 'open' | 'abandoned' | 'closed' = 'connecting'
  #peer: TcpEnd | undefined = undefined
  /** What has arrived and is unread. Null is the peer's end of its output. */
  readonly #arrived: (Buffer | null)[] = []
  /** Bytes for this end that are on their way or unread. */
  #unreadBytes = 0
  #lastArrivalMs = 0
  #wantsData = true
  #blockedWrite: (() => void) | undefined = undefined
  #idle: Alarm | undefined = undefined
  #idleMs = 0
  #keepAliveMs: number | undefined = undefined
  readonly #bytes = { read: 0, written: 0 }

  constructor(socket: Socket, link: TcpLink, enter: (run: () => void) => void) {
    this.socket = socket
    this.#link = link
    this.#enter = enter
    // As in Node.js, a closed socket can connect again.
    if (socket.destroyed) Reflect.apply(Reflect.get(socket, '_undestroy') as () => void, socket, [])
    // Node.js replaces this method when the peer has ended.
    Reflect.deleteProperty(socket, 'write')
    const idleMs = socket.timeout ?? 0
    if (idleMs > 0) Socket.prototype.setTimeout.call(socket, 0)
    this.#replaceMembers()
    this.#setTimeout(idleMs)
  }

  open(peer: TcpEnd, address: string): void {
    this.#peer = peer
    this.#phase = 'open'
    const at = address.lastIndexOf(':')
    this.#define({
      remoteAddress: address.slice(0, at),
      remotePort: Number(address.slice(at + 1)),
      localAddress: '127.0.0.1',
    })
    this.#enter(() => {
      if (this.socket.destroyed) return
      this.#define({ connecting: false, pending: false })
      this.#setTimeout(this.#idleMs)
      this.socket.emit('connect')
      this.socket.emit('ready')
      this.#unblock()
    })
  }

  fail(error: Error): void {
    this.#phase = 'closed'
    this.#enter(() => void this.socket.destroy(error))
  }

  reset(): void {
    if (this.#phase !== 'closed') this.fail(socketError('ECONNRESET'))
  }

  abandon(): void {
    if (this.#phase !== 'open') return
    this.#phase = 'abandoned'
    if (this.#blockedWrite !== undefined) this.#after(this.#link.delayMs(), () => this.reset())
    else if (this.#keepAliveMs !== undefined) this.#after(this.#keepAliveMs + probesMs, () => this.reset())
  }

  #replaceMembers(): void {
    const { socket } = this
    const write = (chunk: Buffer | string | null, encoding: BufferEncoding, done: () => void): void => {
      const bytes = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk && Buffer.from(chunk)
      this.#bytes.written += bytes?.length ?? 0
      if (socket.connecting) this.#blockedWrite = (): void => this.#send(bytes, done)
      else this.#send(bytes, done)
    }
    this.#define({
      connecting: true,
      pending: true,
      _write: write,
      _writev: undefined,
      _final: (done: () => void) => write(null, 'utf8', done),
      _read: () => {
        this.#wantsData = true
        if (this.#arrived.length > 0) this.#after(0, () => this.#enter(() => this.#read()))
      },
      _destroy: (error: Error | null, done: (error: Error | null) => void) => {
        this.#close()
        // The stream would emit the error outside the socket's process, where a missing listener ends the test.
        done(null)
        if (error !== null) process.nextTick(() => this.#enter(() => socket.emit('error', error)))
        process.nextTick(() => this.#enter(() => socket.emit('close', error !== null)))
      },
      resetAndDestroy: () => {
        this.#after(this.#link.delayMs(), () => this.#peer?.reset())
        this.#phase = 'closed'
        return socket.destroy()
      },
      setTimeout: (ms: number, listener?: () => void) => {
        this.#setTimeout(ms)
        return listener === undefined ? socket : socket[ms === 0 ? 'off' : 'once']('timeout', listener)
      },
      setKeepAlive: (isOn = false, delayMs = 0) => {
        this.#keepAliveMs = isOn ? keepAliveDelayMs(delayMs) : undefined
        return socket
      },
      ref: () => socket,
      unref: () => socket,
    })
    Object.defineProperties(socket, {
      bytesRead: { configurable: true, get: () => this.#bytes.read },
      bytesWritten: { configurable: true, get: () => Math.max(this.#bytes.written, socket.writableLength) },
    })
  }

  #define(members: Record<string, unknown>): void {
    for (const [name, value] of Object.entries(members))
      Object.defineProperty(this.socket, name, { configurable: true, writable: true, value })
  }

  #send(bytes: Buffer | null, done: () => void): void {
    const peer = this.#peer
    this.#setTimeout(this.#idleMs)
    if (this.#phase === 'abandoned') this.#after(2 * this.#link.delayMs(), () => this.reset())
    if (this.#phase !== 'open' || peer === undefined) return done()
    if (bytes === null) peer.#expect(null)
    for (let rest = bytes; rest !== null && rest.length > 0;) {
      const { random } = this.#link
      const length = Math.min(
        segmentBytes,
        random.next() < 0.5 ? rest.length : 1 + random.integer(rest.length),
      )
      peer.#expect(rest.subarray(0, length))
      rest = rest.subarray(length)
    }
    if (bytes === null || peer.#unreadBytes < windowBytes) done()
    else this.#blockedWrite = done
  }

  #expect(segment: Buffer | null): void {
    const { clock } = this.#link
    this.#unreadBytes += segment?.length ?? 0
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, clock.now() + this.#link.delayMs())
    this.#after(this.#lastArrivalMs - clock.now(), () => {
      const peer = this.#peer
      // A closed socket answers data with a reset.
      if (this.#phase === 'closed' && segment !== null) this.#after(this.#link.delayMs(), () => peer?.reset())
      if (this.#phase !== 'open') return
      this.#arrived.push(segment)
      this.#enter(() => this.#read())
    })
  }

  #read(): void {
    const { socket } = this
    while (this.#wantsData && this.#arrived.length > 0 && !socket.destroyed) {
      const segment = this.#arrived.shift() ?? null
      this.#unreadBytes -= segment?.length ?? 0
      this.#bytes.read += segment?.length ?? 0
      this.#setTimeout(this.#idleMs)
      this.#wantsData = socket.push(segment)
      if (segment === null) socket.read(0)
    }
    const peer = this.#peer
    if (peer !== undefined && peer.#blockedWrite !== undefined && this.#unreadBytes < windowBytes)
      peer.#enter(() => peer.#unblock())
  }

  #unblock(): void {
    const blocked = this.#blockedWrite
    this.#blockedWrite = undefined
    if (!this.socket.destroyed) blocked?.()
  }

  #close(): void {
    const peer = this.#peer
    this.#idle?.cancel()
    this.#define({ connecting: false })
    if (this.#phase === 'open' && peer !== undefined) {
      if (this.#arrived.some(Boolean)) this.#after(this.#link.delayMs(), () => peer.reset())
      else if (!this.socket.writableFinished) peer.#expect(null)
    }
    this.#phase = 'closed'
  }

  #setTimeout(ms: number): void {
    this.#idleMs = ms
    this.#define({ timeout: ms })
    this.#idle?.cancel()
    if (ms > 0 && !this.socket.destroyed)
      this.#idle = this.#after(ms, () =>
        this.#enter(() => this.socket.destroyed || this.socket.emit('timeout')),
      )
  }

  /** On the network's clock, which goes on when the sender's node has stopped. */
  #after(ms: number, run: () => void): Alarm {
    const { clock } = this.#link
    return clock.alarm(clock.now() + ms, () => outOfContext(run))
  }
}
