// The single producer of a ring buffer. Writes frames while their lane has credit.
import { recordWords } from '../../runtime/contracts/wire.ts'
import {
  endingAt,
  frameBytes,
  frameHeadBytes,
  headAt,
  messagesBit,
  onPortBit,
  sleepingAt,
  spaceAt,
  tailAt,
  viewsOf,
  wantsAt,
  wrapMark,
} from './ring-layout.ts'
import { LaneCredit } from './lane-credit.ts'
import type { Frame, Lane, WireCounts } from '../../runtime/contracts/wire.ts'
import type { RingViews } from './ring-layout.ts'

const fewWords = 16 * recordWords

export class RingWriter {
  readonly #ring: RingViews
  readonly #signals: LaneCredit
  readonly #messages: LaneCredit
  #head = 0
  /** Cached read position. */
  #tail = 0
  /** A free-space notification was requested and has not arrived. */
  #isArmed = false

  constructor(ring: SharedArrayBuffer) {
    this.#ring = viewsOf(ring)
    this.#signals = new LaneCredit('signals', this.#ring.control, this.#ring.size)
    this.#messages = new LaneCredit('messages', this.#ring.control, this.#ring.size)
  }

  /** Whether the reader has consumed everything. */
  get isTaken(): boolean {
    return Atomics.load(this.#ring.control, tailAt) === this.#head
  }

  /**
   * Larger frames use the port. Three eighths fit an empty ring at any offset, and let 64 KiB plus headers use the
   * default ring.
   */
  isSmall({ count, body }: Frame): boolean {
    const bytes = frameHeadBytes + count * recordWords * 4 + body.byteLength
    return bytes <= (this.#ring.size >> 3) * 3
  }

  write(lane: Lane, frame: Frame): boolean {
    const { count, body } = frame
    const credit = this.#creditOf(lane)
    const ringBytes = frameBytes(count, body.byteLength)
    if (!this.#isAllowed(credit, count, ringBytes, 0)) return false
    const at = this.#reserve(ringBytes)
    const { words, bytes } = this.#ring
    words[at] = body.byteLength
    words[at + 1] = (count << 2) | (lane === 'messages' ? messagesBit : 0)
    copyWords(frame.words, count * recordWords, words, at + 2)
    bytes.set(body, (at << 2) + frameHeadBytes + count * recordWords * 4)
    this.#publish(credit, count, 0)
    return true
  }

  /**
   * Writes a placeholder for a port frame. If there is credit, calls `post` before the reader can see the
   * placeholder.
   */
  writeOnPort(lane: Lane, count: number, portBytes: number, post: () => void): boolean {
    const credit = this.#creditOf(lane)
    if (!this.#isAllowed(credit, count, frameHeadBytes, portBytes)) return false
    post()
    const at = this.#reserve(frameHeadBytes)
    const { words } = this.#ring
    words[at] = portBytes
    words[at + 1] = (count << 2) | onPortBit | (lane === 'messages' ? messagesBit : 0)
    this.#publish(credit, count, portBytes)
    return true
  }

  /** Marks the ring as closed for writing. */
  end(): void {
    Atomics.store(this.#ring.control, endingAt, 1)
  }

  /** Clears the reader's sleep flag. If this returns true, the caller must wake the reader. */
  mustWake(): boolean {
    const { control } = this.#ring
    return Atomics.load(control, sleepingAt) !== 0 && Atomics.exchange(control, sleepingAt, 0) !== 0
  }

  /** Handles a free-space notification: calls `room` for each blocked lane whose frame now fits. */
  onSpace(room: (lane: Lane) => void): void {
    this.#isArmed = false
    for (const credit of [this.#signals, this.#messages]) {
      const { wanted } = credit
      if (wanted === undefined) continue
      credit.wanted = undefined
      if (this.#isAllowed(credit, wanted.records, wanted.ringBytes, wanted.portBytes)) room(credit.lane)
    }
  }

  counts(lane: Lane): WireCounts {
    const credit = this.#creditOf(lane)
    credit.refresh()
    return { written: credit.written, taken: credit.taken }
  }

  #creditOf(lane: Lane): LaneCredit {
    return lane === 'signals' ? this.#signals : this.#messages
  }

  #isAllowed(credit: LaneCredit, records: number, ringBytes: number, portBytes: number): boolean {
    if (this.#fits(credit, records, ringBytes, portBytes)) return true
    this.#refresh(credit)
    if (this.#fits(credit, records, ringBytes, portBytes)) return true
    const wanted = { records, ringBytes, portBytes }
    while (!this.#isArmed) {
      this.#arm()
      this.#refresh(credit)
      if (this.#fits(credit, records, ringBytes, portBytes)) return true
      this.#disarmIfPassed()
    }
    credit.wanted = wanted
    return false
  }

  /** Uses the cached reader state. */
  #fits(credit: LaneCredit, records: number, ringBytes: number, portBytes: number): boolean {
    // A blocked signal has priority, or a flood of small messages could starve it.
    if (credit === this.#messages && this.#signals.wanted !== undefined) return false
    if (!credit.allows(records, portBytes)) return false
    const used = (this.#head - this.#tail) | 0
    return used + this.#skipFor(ringBytes) + ringBytes <= credit.ringBytesMax
  }

  #refresh(credit: LaneCredit): void {
    this.#tail = Atomics.load(this.#ring.control, tailAt)
    credit.refresh()
  }

  /** Requests a notification when half of the ring's contents are consumed. The caller must recheck afterwards. */
  #arm(): void {
    const { control } = this.#ring
    this.#isArmed = true
    Atomics.store(control, spaceAt, this.#tail + (((this.#head - this.#tail) | 0) >> 1))
    Atomics.store(control, wantsAt, 1)
  }

  /** The reader may have passed the threshold before seeing the request. Withdraws it unless the reader claimed it. */
  #disarmIfPassed(): void {
    const { control } = this.#ring
    if (((this.#tail - Atomics.load(control, spaceAt)) | 0) < 0) return
    if (Atomics.exchange(control, wantsAt, 0) !== 0) this.#isArmed = false
  }

  /** Bytes to skip if the frame does not fit before the end of the ring. */
  #skipFor(ringBytes: number): number {
    const left = this.#ring.size - (this.#head & (this.#ring.size - 1))
    return ringBytes > left ? left : 0
  }

  /** Reserves space for a frame that fits and returns its first word index. */
  #reserve(ringBytes: number): number {
    const { size, words } = this.#ring
    const skip = this.#skipFor(ringBytes)
    if (skip > 0) words[(this.#head & (size - 1)) >> 2] = wrapMark
    const start = (this.#head + skip) | 0
    this.#head = (start + ringBytes) | 0
    return (start & (size - 1)) >> 2
  }

  #publish(credit: LaneCredit, count: number, portBytes: number): void {
    credit.sent(count, portBytes)
    Atomics.store(this.#ring.control, headAt, this.#head)
  }
}

/** For a few records a loop is faster than a view to give to `set`. */
function copyWords(from: Int32Array, count: number, to: Int32Array, at: number): void {
  if (count > fewWords) to.set(from.subarray(0, count), at)
  else for (let i = 0; i < count; i++) to[at + i] = from[i] ?? 0
}
