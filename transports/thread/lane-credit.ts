// Writer-side flow control for one lane of a thread wire.
import { portTakenAt, takenAt } from './ring-layout.ts'
import type { Lane } from '../../runtime/contracts/wire.ts'

/** Undelivered message records per direction. */
export const wireRecordsMax = 16_384
/** Bytes in flight through the MessagePort, per lane and direction. */
export const portBytesMax = 67_108_864

/** The capacity that a frame requires. */
export interface FrameCost {
  readonly records: number
  readonly ringBytes: number
  readonly portBytes: number
}

/** The reader's counters are cached until `refresh`. Stale values only underestimate the credit. */
export class LaneCredit {
  readonly lane: Lane
  /** The most of the ring that may be in use after a write on this lane. */
  readonly ringBytesMax: number
  /** Records. */
  written = 0
  /** The last rejected frame. The writer is notified when it fits. */
  wanted: FrameCost | undefined = undefined
  readonly #control: Int32Array
  readonly #recordsMax: number
  #taken = 0
  /** Modulo 2^32. */
  #portWritten = 0
  #portTaken = 0

  constructor(lane: Lane, control: Int32Array, ringBytes: number) {
    const isMessages = lane === 'messages'
    this.lane = lane
    this.ringBytesMax = isMessages ? ringBytes - ringBytes / 8 : ringBytes
    this.#recordsMax = isMessages ? wireRecordsMax : Infinity
    this.#control = control
  }

  /** Records delivered as of the last `refresh`. */
  get taken(): number {
    return this.#taken
  }

  /** An oversized frame is allowed if nothing else is in flight, or it could never be sent. */
  allows(records: number, portBytes: number): boolean {
    const waiting = this.written - this.#taken
    if (waiting > 0 && waiting + records > this.#recordsMax) return false
    if (portBytes === 0) return true
    const onPort = (this.#portWritten - this.#portTaken) | 0
    return onPort === 0 || onPort + portBytes <= portBytesMax
  }

  sent(records: number, portBytes: number): void {
    this.written += records
    this.#portWritten = (this.#portWritten + portBytes) | 0
  }

  refresh(): void {
    const taken = Atomics.load(this.#control, takenAt[this.lane])
    this.#taken = this.written - ((this.written - taken) | 0)
    this.#portTaken = Atomics.load(this.#control, portTakenAt[this.lane])
  }
}
