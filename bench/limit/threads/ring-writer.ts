// Baseline ring producer: writes frames while there is space and wakes a parked reader.
import {
  columnWords,
  frameHeadBytes,
  fullWord,
  padded,
  parkedWord,
  portMark,
  readWord,
  RingView,
  wake,
  wrapMark,
  writtenWord,
} from './ring.ts'
import type { MessagePort } from 'node:worker_threads'

/** A batch of messages: headers in `columns`, and payloads as one encoded list. */
export interface BareFrame {
  /** `columnWords` for each message; may be longer. */
  readonly columns: Int32Array
  readonly count: number
  /** Valid from `start` to `end`. */
  readonly body: Buffer
  readonly start: number
  readonly end: number
}

/**
 * Dekker's handshake: the reader parks and then rechecks for frames; the writer publishes and then checks for a
 * parked reader. Atomics are sequentially consistent, so at least one sees the other.
 */
export class RingWriter {
  readonly #ring: RingView
  readonly #port: MessagePort
  #written = 0
  /** Cached read position, refreshed only when the ring seems full. */
  #read = 0

  constructor(ring: SharedArrayBuffer, port: MessagePort) {
    this.#ring = new RingView(ring)
    this.#port = port
  }

  /** Copies and publishes a frame. Returns false if it does not fit. */
  write({ columns, count, body, start, end }: BareFrame): boolean {
    const length = count * columnWords * 4 + end - start
    const offset = this.#reserve(frameHeadBytes + length)
    if (offset < 0) return false
    const { words, bytes } = this.#ring
    let word = offset >> 2
    words[word++] = length
    words[word++] = count
    for (let i = 0; i < count * columnWords; i++) words[word++] = columns[i] ?? 0
    body.copy(bytes, word << 2, start, end)
    this.#publish()
    return true
  }

  /** Sends a large frame through the port, with a placeholder in the ring to keep the order. */
  writeOnPort(frame: unknown, transfer: ArrayBuffer[]): boolean {
    const offset = this.#reserve(frameHeadBytes)
    if (offset < 0) return false
    this.#port.postMessage(frame, transfer)
    this.#ring.words[offset >> 2] = portMark
    this.#publish()
    return true
  }

  /** Requests a notification when half of the ring is free. Returns false if it already is. */
  wantRoom(): boolean {
    const { head, size } = this.#ring
    Atomics.store(head, fullWord, 1)
    this.#read = Atomics.load(head, readWord)
    if (((this.#written - this.#read) | 0) > size / 2) return true
    return Atomics.exchange(head, fullWord, 0) === 0
  }

  /** The offset of a frame of so many bytes; below 0 if it does not fit now. */
  #reserve(bytes: number): number {
    const { head, words, size } = this.#ring
    const offset = this.#written & (size - 1)
    const skip = offset + padded(bytes) > size ? size - offset : 0
    const next = (this.#written + skip + padded(bytes)) | 0
    if (((next - this.#read) | 0) > size) {
      this.#read = Atomics.load(head, readWord)
      if (((next - this.#read) | 0) > size) return -1
    }
    if (skip > 0) words[offset >> 2] = wrapMark
    this.#written = next
    return skip > 0 ? 0 : offset
  }

  #publish(): void {
    const { head } = this.#ring
    Atomics.store(head, writtenWord, this.#written)
    if (Atomics.load(head, parkedWord) !== 0 && Atomics.exchange(head, parkedWord, 0) !== 0) {
      // oxlint-disable-next-line unicorn/require-post-message-target-origin
      this.#port.postMessage(wake)
    }
  }
}
