// Layout of a shared-memory ring buffer: control words, followed by frames.
//
//   frame:  Int32 body bytes | Int32 count << 2 | form << 1 | lane | count * recordWords words | body | padding to 8
//   wrap:   Int32 -1; the next frame is at the start of the ring
//   form 1: a two-word placeholder for a frame sent through the port; the first word is its size
//
// Positions only grow, modulo 2^32, and their low bits are the offset. Each word has a single writer, except `sleeping`
// and `wants`, which one side sets and either clears with an exchange. Atomics are sequentially consistent, so if both
// sides store and then load, at least one sees the other's store.
import { invariant } from '../../runtime/base/invariant.ts'
import { recordWords } from '../../runtime/contracts/wire.ts'

/** Ring size per direction. */
export const ringBytesDefault = 262_144
/** The size must also be a power of two. */
export const ringBytesBounds: readonly [number, number] = [4_096, 67_108_864]

/** The writer's cache line: write position and closed flag. */
export const headAt = 0
export const endingAt = 1
/** The reader's cache line: read position, and the records and port bytes delivered per lane. */
export const tailAt = 32
export const takenAt = { signals: 33, messages: 34 } as const
export const portTakenAt = { signals: 35, messages: 36 } as const
/** Set by a reader that waits to be woken through the port. */
export const sleepingAt = 64
/** Set by a writer to request a notification when the tail reaches the position in `spaceAt`. */
export const wantsAt = 96
export const spaceAt = 97

/** 128 bytes for each line: processors fetch cache lines of 64 in pairs. */
const controlBytes = 512

export const frameHeadBytes = 8
export const wrapMark = -1
export const onPortBit = 2
export const messagesBit = 1

/** Both sides' view of a ring. */
export interface RingViews {
  readonly control: Int32Array
  readonly words: Int32Array
  readonly bytes: Buffer
  readonly size: number
}

/** @param bytes a power of two within `ringBytesBounds` */
export function newRing(bytes: number): SharedArrayBuffer {
  const [min, max] = ringBytesBounds
  const isPower = (bytes & (bytes - 1)) === 0
  invariant(isPower && bytes >= min && bytes <= max, 'Invalid ring size')
  return new SharedArrayBuffer(controlBytes + bytes)
}

export function viewsOf(ring: SharedArrayBuffer): RingViews {
  return {
    control: new Int32Array(ring, 0, controlBytes / 4),
    words: new Int32Array(ring, controlBytes),
    bytes: Buffer.from(ring, controlBytes),
    size: ring.byteLength - controlBytes,
  }
}

/** A frame's padded size in the ring. */
export function frameBytes(count: number, bodyBytes: number): number {
  return (frameHeadBytes + count * recordWords * 4 + bodyBytes + 7) & ~7
}
