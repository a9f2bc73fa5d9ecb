// Layout of the baseline's single-producer, single-consumer ring buffer.

/**
 * Int32 indexes of the control words, each on its own cache line to avoid false sharing. Positions count bytes
 * modulo 2^32, and their low bits are the offset.
 */
export const writtenWord = 0
export const readWord = 16
/** 1 while the reader is parked and wants to be woken. */
export const parkedWord = 32
/** 1 while the writer waits for room. */
export const fullWord = 48

const headBytes = 256

/** Length sentinel: continue at the start of the ring. */
export const wrapMark = -1
/** Length sentinel: read the next frame from the port. */
export const portMark = -2

/** Frame header: byte length and message count. */
export const frameHeadBytes = 8
/** Target and kind of each message. */
export const columnWords = 2

/** Port notifications. */
export const wake = 0
export const room = 1

/** Big enough for a dozen frames of small messages, small enough to stay in the cache. */
const ringBytes = 262_144

export function newRing(): SharedArrayBuffer {
  return new SharedArrayBuffer(headBytes + ringBytes)
}

/** A ring as one of its two threads sees it. */
export class RingView {
  readonly head: Int32Array
  readonly words: Int32Array
  readonly bytes: Buffer
  readonly size: number

  constructor(ring: SharedArrayBuffer) {
    this.head = new Int32Array(ring, 0, headBytes / 4)
    this.words = new Int32Array(ring, headBytes)
    this.bytes = Buffer.from(ring, headBytes)
    this.size = ring.byteLength - headBytes
  }
}

/** Frames begin at multiples of eight. */
export function padded(bytes: number): number {
  return (bytes + 7) & ~7
}
