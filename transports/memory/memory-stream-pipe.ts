// One direction of an in-memory stream, with latency, bandwidth and an optional break offset.
import { PipeQueue } from './memory-stream-queue.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { Random } from '../../runtime/contracts/random.ts'

/** Bytes in flight. Models the socket buffers of both hosts. */
export const pipeBytesMax = 1_048_576
/** Bytes delivered per turn. */
export const pipeTurnBytesMax = 262_144

/** TCP's shortest retransmission timeout on Linux. */
const retransmitTimeoutMs = 200

/** Network conditions in one direction. */
export interface PipeShape {
  /** One-way latency. Default 0: bytes arrive next turn. */
  readonly latencyMs?: number | undefined
  /** Maximum random extra delay per write. */
  readonly jitterMs?: number | undefined
  /** The share of writes that are lost once and arrive after a retransmission timeout. Needs a latency. */
  readonly loss?: number | undefined
  /** Default: no limit. */
  readonly bytesPerMs?: number | undefined
  /** Splits data into random chunks of up to this size. */
  readonly pieceBytesMax?: number | undefined
}

export interface PipeDeps {
  readonly clock: Clock
  readonly random: Random
  readonly shape: PipeShape
  /** Current extra delay. Ignored on pipes without latency. */
  delayMs(): number
  /** Whether delivery is suspended. No data is lost. */
  isBlocked(): boolean
  /** Whether the receiver is listening. */
  isOpen(): boolean
  deliver(bytes: Uint8Array): void
  /** The send buffer is empty. */
  drained(): void
  /** The writer has closed and the send buffer is empty. */
  left(): void
  /** The writer has closed and all data is delivered. */
  ended(): void
  /** `breakAfterBytes` was reached. */
  broke(): void
}

interface Chunk {
  readonly bytes: Uint8Array
  readonly atMs: number
}

export class MemoryPipe {
  /** Breaks once so many bytes have arrived. */
  breakAfterBytes: number = Infinity
  /** Bytes that have arrived. */
  arrivedBytes = 0
  readonly #deps: PipeDeps
  /** Without latency, bytes go to a listening receiver without being copied. */
  readonly #isDirect: boolean
  readonly #waiting: PipeQueue<Uint8Array> = new PipeQueue()
  #waitingBytes = 0
  readonly #inFlight: PipeQueue<Chunk> = new PipeQueue()
  #inFlightBytes = 0
  #leaveMs = 0
  #arriveMs = 0
  #isEnding = false
  #isOver = false
  #isDue = false
  #hasWritten = false
  #hasLeft = false
  #alarm: Alarm | undefined = undefined

  constructor(deps: PipeDeps) {
    this.#deps = deps
    const { latencyMs = 0, jitterMs = 0, bytesPerMs } = deps.shape
    this.#isDirect = latencyMs === 0 && jitterMs === 0 && bytesPerMs === undefined
  }

  get queuedBytes(): number {
    return this.#waitingBytes
  }

  write(bytes: Uint8Array): void {
    if (this.#isOver || this.#isEnding || bytes.byteLength === 0) return
    this.#waiting.push(bytes)
    this.#waitingBytes += bytes.byteLength
    this.#hasWritten = true
    this.schedule()
  }

  /** Nothing more will be written. */
  end(): void {
    this.#isEnding = true
    this.schedule()
  }

  /** Discards all data and closes the pipe. */
  lose(): void {
    this.#isOver = true
    this.#waiting.clear()
    this.#waitingBytes = 0
    this.#inFlight.clear()
    this.#alarm?.cancel()
  }

  /** Schedules a turn after a write, a new listener or a healed partition. */
  schedule(): void {
    if (this.#isDue || this.#isOver) return
    this.#isDue = true
    this.#deps.clock.later(() => this.#turn())
  }

  /** Runs a turn from the timer, unless one is already scheduled. */
  #onAlarm(): void {
    if (!this.#isDue && !this.#isOver) this.#turn()
  }

  #turn(): void {
    this.#isDue = false
    if (this.#isOver) return
    this.#transmit()
    this.#arrive()
    if (this.#isOver) return
    if (this.#hasWritten && this.#waiting.length === 0) {
      this.#hasWritten = false
      this.#deps.drained()
    }
    if (this.#isEnding && !this.#hasLeft && this.#waiting.length === 0) {
      this.#hasLeft = true
      this.#deps.left()
    }
    if (this.#isOver) return
    if (this.#isEnding && this.#isEmpty && this.#mayArrive) this.#end()
    else this.#scheduleNext()
  }

  get #isEmpty(): boolean {
    return this.#waiting.length === 0 && this.#inFlight.length === 0
  }

  /** Whether buffered data can go straight to the receiver. */
  get #isDirectNow(): boolean {
    return this.#isDirect && this.#inFlight.length === 0 && this.#deps.isOpen()
  }

  get #mayArrive(): boolean {
    return this.#deps.isOpen() && !this.#deps.isBlocked()
  }

  #end(): void {
    this.#isOver = true
    this.#deps.ended()
  }

  /** Copies data into flight so that the writer can reuse its buffer. */
  #transmit(): void {
    const { clock, random, shape } = this.#deps
    const { latencyMs = 0, jitterMs = 0, loss = 0, bytesPerMs = Infinity } = shape
    if (this.#isDirectNow) return
    for (let bytes = this.#waiting.first; bytes !== undefined; bytes = this.#waiting.first) {
      if (this.#inFlightBytes >= pipeBytesMax || this.#leaveMs > clock.now()) return
      this.#leaveMs = Math.max(this.#leaveMs, clock.now()) + bytes.byteLength / bytesPerMs
      // Bytes never overtake each other.
      const retransmitMs = loss > 0 && random.next() < loss ? retransmitTimeoutMs : 0
      const lateMs = latencyMs + random.next() * jitterMs + retransmitMs + this.#deps.delayMs()
      this.#arriveMs = Math.max(this.#arriveMs, this.#leaveMs + lateMs)
      this.#inFlight.push({ bytes: bytes.slice(), atMs: this.#arriveMs })
      this.#inFlightBytes += bytes.byteLength
      this.#waitingBytes -= bytes.byteLength
      this.#waiting.shift()
    }
  }

  #arrive(): void {
    let bytes = 0
    while (!this.#isOver && bytes < pipeTurnBytesMax && this.#mayArrive) {
      const isFlying = this.#inFlight.length > 0
      const next = isFlying ? this.#nextDue() : this.#isDirect ? this.#waiting.first : undefined
      if (next === undefined) return
      bytes += next.byteLength
      this.#deliver(next)
      if (this.#isOver) return
      if (isFlying) {
        this.#inFlight.shift()
        this.#inFlightBytes -= next.byteLength
      } else {
        this.#waiting.shift()
        this.#waitingBytes -= next.byteLength
      }
    }
  }

  #nextDue(): Uint8Array | undefined {
    const next = this.#inFlight.first
    return next !== undefined && next.atMs <= this.#deps.clock.now() ? next.bytes : undefined
  }

  #deliver(bytes: Uint8Array): void {
    const { shape, random, deliver } = this.#deps
    const { pieceBytesMax = 0 } = shape
    let at = 0
    while (at < bytes.byteLength && !this.#isOver) {
      const piece = pieceBytesMax === 0 ? bytes.byteLength : 1 + random.integer(pieceBytesMax)
      const end = Math.min(at + piece, bytes.byteLength, at + this.breakAfterBytes - this.arrivedBytes)
      this.arrivedBytes += end - at
      if (end > at) deliver(bytes.subarray(at, end))
      at = end
      if (this.arrivedBytes >= this.breakAfterBytes && !this.#isOver) this.#deps.broke()
    }
  }

  /** Schedules the next send or delivery. A blocked pipe waits for `schedule`. */
  #scheduleNext(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
    if (this.#isDirectNow) {
      if (this.#waiting.length > 0 && this.#mayArrive) this.schedule()
      return
    }
    const leaveMs = this.#waiting.length > 0 && this.#inFlightBytes < pipeBytesMax ? this.#leaveMs : Infinity
    const arriveMs = this.#mayArrive ? (this.#inFlight.first?.atMs ?? Infinity) : Infinity
    const atMs = Math.min(leaveMs, arriveMs)
    if (atMs <= this.#deps.clock.now()) this.schedule()
    else if (atMs < Infinity) this.#alarm = this.#deps.clock.alarm(atMs, () => this.#onAlarm())
  }
}
