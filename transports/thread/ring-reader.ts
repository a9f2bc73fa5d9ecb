// The single consumer of a ring buffer.
import { recordWords } from '../../runtime/contracts/wire.ts'
import {
  endingAt,
  frameBytes,
  frameHeadBytes,
  headAt,
  messagesBit,
  onPortBit,
  portTakenAt,
  sleepingAt,
  spaceAt,
  tailAt,
  takenAt,
  viewsOf,
  wantsAt,
  wrapMark,
} from './ring-layout.ts'
import type { Frame, Lane } from '../../runtime/contracts/wire.ts'
import type { RingViews } from './ring-layout.ts'

/** `place` is a placeholder for a frame sent through the port; `garbage` means that the ring is corrupt. */
export type ReadResult = 'nothing' | 'frame' | 'place' | 'garbage'

/** Up to this many records, copying is faster than creating a view (about 100 ns). */
const fewRecords = 4

const noAttachments: readonly ArrayBuffer[] = []

/** Views into the ring, valid until the next frame. */
class RingFrame implements Frame {
  words: Int32Array = new Int32Array(0)
  count = 0
  body: Uint8Array = new Uint8Array(0)
  readonly attachments: readonly ArrayBuffer[] = noAttachments
}

export class RingReader {
  /** Valid after `next` returns `frame`. */
  readonly frame: RingFrame = new RingFrame()
  /** Valid after `next` returns `frame` or `place`. */
  lane: Lane = 'signals'
  count = 0
  /** Size of the port frame, after `next` returns `place`. */
  portBytes = 0
  readonly #ring: RingViews
  #tail = 0
  /** Cached write position. */
  #head = 0
  /** Size of the current frame in the ring. */
  #ringBytes = 0
  readonly #fewWords = new Int32Array(fewRecords * recordWords)
  readonly #taken = { signals: 0, messages: 0 }
  readonly #portTaken = { signals: 0, messages: 0 }

  constructor(ring: SharedArrayBuffer) {
    this.#ring = viewsOf(ring)
  }

  /** The writer has closed, so any later read sees all of its frames. */
  get isEnding(): boolean {
    return Atomics.load(this.#ring.control, endingAt) !== 0
  }

  get isEmpty(): boolean {
    return Atomics.load(this.#ring.control, headAt) === this.#tail
  }

  /** Peeks at the next frame. `done` consumes it. */
  next(): ReadResult {
    if (this.#tail === this.#head) {
      this.#head = Atomics.load(this.#ring.control, headAt)
      if (this.#tail === this.#head) return 'nothing'
    }
    const { size, words } = this.#ring
    const offset = this.#tail & (size - 1)
    const available = (this.#head - this.#tail) | 0
    if (available < frameHeadBytes || available > size || (available & 7) !== 0) return 'garbage'
    const first = words[offset >> 2] ?? 0
    if (first !== wrapMark) return this.#readFrame(offset, available)
    if (size - offset >= available) return 'garbage'
    this.#tail = (this.#tail + size - offset) | 0
    return this.#readFrame(0, available - (size - offset))
  }

  /** Consumes the current frame. Returns true if the writer must be notified of free space. */
  done(): boolean {
    const { control } = this.#ring
    const { lane } = this
    this.#taken[lane] = (this.#taken[lane] + this.count) | 0
    Atomics.store(control, takenAt[lane], this.#taken[lane])
    if (this.portBytes > 0) {
      this.#portTaken[lane] = (this.#portTaken[lane] + this.portBytes) | 0
      Atomics.store(control, portTakenAt[lane], this.#portTaken[lane])
    }
    this.#tail = (this.#tail + this.#ringBytes) | 0
    Atomics.store(control, tailAt, this.#tail)
    if (Atomics.load(control, wantsAt) === 0) return false
    const isThere = ((this.#tail - Atomics.load(control, spaceAt)) | 0) >= 0
    return isThere && Atomics.exchange(control, wantsAt, 0) !== 0
  }

  /**
   * Returns true if the writer will wake this side, or false if there is new input and the caller must poll again.
   * @param hasSeenEnd whether the writer's close was already handled
   */
  sleep(hasSeenEnd: boolean): boolean {
    const { control } = this.#ring
    Atomics.store(control, sleepingAt, 1)
    if (this.isEmpty && this.isEnding === hasSeenEnd) return true
    return Atomics.exchange(control, sleepingAt, 0) === 0
  }

  #readFrame(offset: number, available: number): ReadResult {
    const { words, bytes, size } = this.#ring
    const at = offset >> 2
    const length = words[at] ?? 0
    const head = words[at + 1] ?? 0
    const count = head >> 2
    if (length < 0 || count < 0) return 'garbage'
    this.lane = (head & messagesBit) === 0 ? 'signals' : 'messages'
    this.count = count
    if ((head & onPortBit) !== 0) {
      this.portBytes = length
      this.#ringBytes = frameHeadBytes
      return 'place'
    }
    if (count * recordWords * 4 > size || length > size) return 'garbage'
    const ringBytes = frameBytes(count, length)
    if (ringBytes > available || offset + ringBytes > size) return 'garbage'
    this.portBytes = 0
    this.#ringBytes = ringBytes
    const body = offset + frameHeadBytes + count * recordWords * 4
    const { frame } = this
    frame.words = count > fewRecords ? words.subarray(at + 2, body >> 2) : this.#few(at + 2, count)
    frame.count = count
    frame.body = bytes.subarray(body, body + length)
    return 'frame'
  }

  #few(at: number, count: number): Int32Array {
    const { words } = this.#ring
    const few = this.#fewWords
    for (let i = 0; i < count * recordWords; i++) few[i] = words[at + i] ?? 0
    return few
  }
}
