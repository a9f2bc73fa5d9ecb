// The sending side of a session lane: splits frames into numbered segments, retains them until acknowledged, and tracks
// credit.
import { invariant } from '../../runtime/base/invariant.ts'
import { recordWords } from '../../runtime/contracts/wire.ts'
import { headerOf, writeHeader } from './frame-header.ts'
import { FrameSource } from './frame-source.ts'
import { slabBytesMax, smallSlabBytesMax } from './slab-pool.ts'
import {
  firstFlag,
  frameHeadBytes,
  kinds,
  lastFlag,
  messagesFlag,
  padded,
  segmentHeadBytes,
  sessionFrameBytesMax,
} from './packet.ts'
import type { Frame, Lane, WireCounts } from '../../runtime/contracts/wire.ts'
import type { FrameHeader } from './frame-header.ts'
import type { LaneWindow } from './hello.ts'
import type { Slab } from './slab.ts'
import type { SlabPool } from './slab-pool.ts'
import type { LaneState, Malformed } from './packet.ts'

/** Minimum slabs in flight for a frame larger than the window. */
export const longSlabsMin = 2
/** Frames up to this size start a new slab instead of being split, so this much of a slab may be unused. */
export const wholeBytesMax = 8_192
/** Up to this many records, a loop copies faster than `set`. */
const fewRecords = 16

export class OutgoingLane {
  readonly lane: Lane
  /** The last frame rejected for lack of credit. The writer is notified when it fits. */
  blocked: FrameHeader | undefined = undefined
  readonly #window: LaneWindow
  readonly #pool: SlabPool
  readonly #laneFlag: number
  /** Slabs in flight for a frame larger than the window. The rest is segmented later. */
  readonly #longSlabs: number
  /** The oldest first; the last one is open. */
  readonly #slabs: Slab[] = []
  /** Index of the first slab that may have bytes to send. */
  #next = 0
  /** A frame larger than the window, segmented as acknowledgements arrive. Always last in the queue. */
  #oversized: FrameSource | undefined = undefined
  /** Segments created and segments acknowledged. */
  #segments = 0
  #received = 0
  #records = 0
  #bytes = 0
  #recordsTaken = 0
  #bytesTaken = 0

  constructor(lane: Lane, room: LaneWindow, pool: SlabPool) {
    this.lane = lane
    this.#window = room
    this.#pool = pool
    this.#longSlabs = Math.max(longSlabsMin, Math.floor(room.bytes / slabBytesMax))
    this.#laneFlag = lane === 'messages' ? messagesFlag : 0
  }

  get counts(): WireCounts {
    const bytesLeft = this.#slabs.reduce((sum, { used }) => sum + used, this.#oversized?.left ?? 0)
    return { written: this.#records, taken: this.#recordsTaken, bytesLeft }
  }

  /** Whether all frames were delivered to the peer's listener. */
  get isTaken(): boolean {
    return this.#bytes === this.#bytesTaken
  }

  /** Whether all segments are acknowledged. */
  get isReceived(): boolean {
    return this.#segments === this.#received && this.#oversized === undefined
  }

  /** Every segment was handed to the stream. */
  get isSent(): boolean {
    return this.#oversized === undefined && this.#slabs.every(({ used, sent }) => used === sent)
  }

  /** Whether a write is blocked while too little is in flight to trigger an immediate acknowledgement. */
  get isStarved(): boolean {
    if (this.blocked === undefined) return false
    const { records, bytes } = this.#window
    return this.#records - this.#recordsTaken < records / 4 && this.#bytes - this.#bytesTaken < bytes / 4
  }

  /** An oversized frame is allowed if nothing else is in flight, or it could never be sent. */
  allows({ count, bytes }: FrameHeader): boolean {
    const waiting = this.#bytes - this.#bytesTaken
    if (waiting === 0) return true
    return (
      this.#records - this.#recordsTaken + count <= this.#window.records &&
      waiting + bytes <= this.#window.bytes
    )
  }

  /** Queues a frame. Returns false if there is not enough credit. */
  take(frame: Frame): boolean {
    const head = headerOf(frame)
    invariant(head.bytes <= sessionFrameBytesMax, 'A frame exceeds the session frame size limit')
    if (!this.allows(head)) return this.refuse(frame)
    const isLong = head.bytes > this.#window.bytes
    this.#records += head.count
    this.#bytes += head.bytes
    if (head.bytes <= wholeBytesMax && head.attachments === 0) this.#appendWhole(frame, head)
    else this.#split(new FrameSource(frame, head, isLong), isLong)
    return true
  }

  refuse(frame: Frame): false {
    this.blocked = headerOf(frame)
    return false
  }

  /** The next bytes to write, if any. They must not change until the stream has sent them. */
  next(): Uint8Array | undefined {
    for (;;) {
      const slab = this.#slabs[this.#next]
      if (slab !== undefined && slab.sent < slab.used) {
        const bytes = slab.bytes.subarray(slab.sent, slab.used)
        slab.sent = slab.used
        return bytes
      }
      if (this.#next + 1 < this.#slabs.length) this.#next++
      else if (this.#oversized === undefined || this.#slabs.length >= this.#longSlabs) return undefined
      else this.#split(this.#oversized, true)
    }
  }

  /** Applies an acknowledgement. */
  acknowledged(state: LaneState): Malformed | undefined {
    const received = forward(this.#received, state.received)
    const records = forward(this.#recordsTaken, state.records)
    const bytes = forward(this.#bytesTaken, state.bytes)
    // Stale: a newer acknowledgement arrived on another stream.
    if (received === undefined || records === undefined || bytes === undefined) return undefined
    if (received > this.#segments || records > this.#records || bytes > this.#bytes) return 'acknowledgement'
    this.#received = received
    this.#recordsTaken = records
    this.#bytesTaken = bytes
    this.#recycle()
    return undefined
  }

  /** Rewinds to retransmit unacknowledged segments on a new stream. */
  restart(): void {
    for (const slab of this.#slabs) {
      if (slab.sent > 0) slab.isShared = true
      slab.sent = 0
    }
    this.#next = 0
  }

  /** @param isInOrder the session closed gracefully, so all frames count as delivered even if unacknowledged */
  finish(isInOrder: boolean): void {
    if (isInOrder) {
      this.#recordsTaken = this.#records
      this.#bytesTaken = this.#bytes
    }
    this.#slabs.length = 0
    this.#next = 0
    this.#oversized = undefined
  }

  #appendWhole(frame: Frame, head: FrameHeader): void {
    const slab = this.#slabWith(segmentHeadBytes + padded(head.bytes))
    const { words, bytes } = slab
    this.#segmentHead(slab, head.bytes, firstFlag | lastFlag)
    let at = slab.used >> 2
    writeHeader(head, words, at)
    at += frameHeadBytes >> 2
    const routeWords = head.count * recordWords
    if (head.count <= fewRecords) {
      const { words: route } = frame
      for (let i = 0; i < routeWords; i++) words[at + i] = route[i] ?? 0
    } else words.set(frame.words.subarray(0, routeWords), at)
    bytes.set(frame.body, (at + routeWords) << 2)
    slab.used += padded(head.bytes)
  }

  /** Splits a frame into segments. An oversized frame stops at its slab limit. */
  #split(source: FrameSource, isLong: boolean): void {
    this.#oversized = undefined
    while (source.left > 0) {
      const open = this.#slabs.at(-1)
      const isFull = open === undefined || open.room < segmentHeadBytes + wholeBytesMax
      if (isLong && isFull && this.#slabs.length >= this.#longSlabs) {
        this.#oversized = source
        return
      }
      const slab = isFull ? this.#openSlab() : open
      const count = Math.min(source.left, slab.room - segmentHeadBytes)
      const flags = (source.isFresh ? firstFlag : 0) | (source.left === count ? lastFlag : 0)
      this.#segmentHead(slab, count, flags)
      source.read(slab.bytes, slab.used, count)
      slab.used += padded(count)
    }
  }

  #segmentHead(slab: Slab, length: number, flags: number): void {
    const at = slab.used >> 2
    const { words } = slab
    this.#segments++
    words[at] = kinds.segment | ((flags | this.#laneFlag) << 8) | (segmentHeadBytes << 16)
    words[at + 1] = length
    words[at + 2] = this.#segments | 0
    slab.used += segmentHeadBytes
    slab.last = this.#segments
  }

  #slabWith(bytes: number): Slab {
    const open = this.#slabs.at(-1)
    return open !== undefined && open.room >= bytes ? open : this.#openSlab(bytes)
  }

  /** An idle lane starts with a small slab, since most carry only heartbeats. */
  #openSlab(bytes = slabBytesMax): Slab {
    const isSmall = this.#slabs.length === 0 && bytes <= smallSlabBytesMax
    const slab = isSmall ? this.#pool.takeSmall() : this.#pool.take()
    const [first] = this.#slabs
    const hasOutgrown = this.#slabs.length === 1 && first?.bytes.byteLength === smallSlabBytesMax
    // Move unsent data to the larger slab so that a turn's frames go out in one write.
    if (hasOutgrown && first.sent === 0) {
      slab.copy(first)
      this.#pool.release(first)
      this.#slabs.length = 0
    }
    this.#slabs.push(slab)
    return slab
  }

  /** Releases fully acknowledged slabs, including the open one, so that an idle lane holds no memory. */
  #recycle(): void {
    let done = 0
    for (const slab of this.#slabs) {
      if (slab.last > this.#received) break
      done++
    }
    if (done === 0) return
    for (const slab of this.#slabs.splice(0, done)) this.#pool.release(slab)
    this.#next = Math.max(0, this.#next - done)
  }
}

/** The number at or after `from` that is `to` modulo 2^32; undefined if it is before. */
function forward(from: number, to: number): number | undefined {
  const step = (to - (from % twoTo32)) | 0
  return step < 0 ? undefined : from + step
}

const twoTo32 = 2 ** 32
