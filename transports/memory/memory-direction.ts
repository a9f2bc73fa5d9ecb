// One direction of an in-memory wire, with flow control for its lanes.
import { MemoryLane, bytesOf } from './memory-lane.ts'
import type { Frame, Lane } from '../../runtime/contracts/wire.ts'
import type { FrameSize } from './memory-lane.ts'

/** Message records in flight per direction. */
export const memoryRecordsDefault = 16_384
/** Bytes in flight per direction. Messages may use seven eighths. */
export const memoryBytesDefault = 67_108_864

export interface MemoryWireOptions {
  /** Default `memoryRecordsDefault`. */
  readonly recordsMax?: number
  /** Default `memoryBytesDefault`. */
  readonly bytesMax?: number
  /** Latency of a frame; by default it arrives next turn. Order is preserved only within a lane. */
  readonly delayMs?: (lane: Lane) => number
}

export class MemoryDirection {
  readonly signals: MemoryLane = new MemoryLane('signals')
  readonly messages: MemoryLane = new MemoryLane('messages')
  /** Signals first. */
  readonly lanes: readonly MemoryLane[] = [this.signals, this.messages]
  readonly options: MemoryWireOptions
  /** The writer has closed its side. */
  isEnding = false

  constructor(options: MemoryWireOptions) {
    this.options = options
  }

  get isEmpty(): boolean {
    return this.lanes.every(({ next }) => next === undefined)
  }

  /** Delivery time of the next frame, if any. */
  get nextMs(): number | undefined {
    const [first, ...rest] = this.lanes.flatMap(({ next }) => (next === undefined ? [] : [next.atMs]))
    return first === undefined ? undefined : Math.min(first, ...rest)
  }

  laneOf(lane: Lane): MemoryLane {
    return lane === 'signals' ? this.signals : this.messages
  }

  /** False if there is no room. */
  put(name: Lane, frame: Frame, atMs: number): boolean {
    const lane = this.laneOf(name)
    const size = { records: frame.count, bytes: bytesOf(frame) }
    if (this.#allows(lane, size)) {
      lane.put(frame, atMs)
      return true
    }
    lane.blocked = size
    return false
  }

  /** Returns true once when a previously rejected frame would fit. */
  hasRoomAgain(lane: MemoryLane): boolean {
    const { blocked: wanted } = lane
    if (wanted === undefined) return false
    lane.blocked = undefined
    if (this.#allows(lane, wanted)) return true
    lane.blocked = wanted
    return false
  }

  /** The lane with a frame due for delivery. */
  dueLane(nowMs: number): MemoryLane | undefined {
    return this.lanes.find(({ next }) => next !== undefined && next.atMs <= nowMs)
  }

  lose(): void {
    for (const lane of this.lanes) lane.lose()
  }

  /** An oversized frame is allowed on an empty lane, or it could never be sent. */
  #allows(lane: MemoryLane, size: FrameSize): boolean {
    const { recordsMax = memoryRecordsDefault, bytesMax = memoryBytesDefault } = this.options
    const bytes = this.signals.bytes + this.messages.bytes + size.bytes
    if (lane === this.signals) return lane.bytes === 0 || bytes <= bytesMax
    // A blocked signal has priority.
    if (this.signals.blocked !== undefined) return false
    if (lane.records > 0 && lane.records + size.records > recordsMax) return false
    return lane.bytes === 0 || bytes <= bytesMax - bytesMax / 8
  }
}
