// The receiving side of a session lane: deduplicates segments, reassembles frames and delivers them in order.
import { recordWords } from '../../runtime/contracts/wire.ts'
import { FrameReassembler } from './reassembly.ts'
import { readHeader } from './frame-header.ts'
import { firstFlag, frameHeadBytes, lastFlag } from './packet.ts'
import type { Frame, Lane } from '../../runtime/contracts/wire.ts'
import type { FrameHeader } from './frame-header.ts'
import type { LaneWindow } from './hello.ts'
import type { SlabPool } from './slab-pool.ts'
import type { LaneState, Malformed } from './packet.ts'

export interface IncomingDeps {
  readonly lane: Lane
  readonly room: LaneWindow
  readonly pool: SlabPool
  /** True while there is no listener and frames must be buffered. */
  isHeld(): boolean
  /** The frame is valid only during the call. */
  deliver(lane: Lane, frame: Frame): void
}

/** A copy of a frame that arrived before there was a listener. */
interface Held {
  readonly frame: Frame
  readonly cost: number
}

export class IncomingLane {
  readonly #deps: IncomingDeps
  /** Complete segments received, and their unacknowledged bytes. */
  #received = 0
  #unacknowledgedBytes = 0
  /** Record and byte counts of frames received, delivered and acknowledged. */
  #records = 0
  #bytes = 0
  #recordsTaken = 0
  #bytesTaken = 0
  #acknowledged: LaneState = { received: 0, records: 0, bytes: 0 }
  #reassembler: FrameReassembler | undefined = undefined
  /** State of the current segment. */
  #flags = 0
  #length = 0
  #left = 0
  /** Bytes of it already reassembled, including from a broken stream. They are skipped on retransmission. */
  #assembledBytes = 0
  #skipBytes = 0
  /** The current segment is a duplicate. */
  #isDuplicate = false
  #copied = new Int32Array(0)
  #held: Held[] = []
  readonly #checkCredit: (head: FrameHeader) => Malformed | undefined = (head) => this.#overrun(head)

  constructor(deps: IncomingDeps) {
    this.#deps = deps
  }

  get state(): LaneState {
    return { received: this.#received, records: this.#recordsTaken, bytes: this.#bytesTaken }
  }

  /** Whether all complete frames were delivered. */
  get isTaken(): boolean {
    return this.#held.length === 0
  }

  /** Whether anything is unacknowledged. */
  get needsAck(): boolean {
    return this.#acknowledged.received !== this.#received || this.#acknowledged.bytes !== this.#bytesTaken
  }

  /** Whether so much is unacknowledged that the sender may block. */
  get needsAckNow(): boolean {
    const { records, bytes } = this.#deps.room
    if (this.#unacknowledgedBytes >= bytes / 8 || this.#bytesTaken - this.#acknowledged.bytes >= bytes / 8)
      return true
    return this.#recordsTaken - this.#acknowledged.records >= records / 8
  }

  markAcknowledged(): void {
    this.#acknowledged = this.state
    this.#unacknowledgedBytes = 0
  }

  /** On a new stream, a partial segment is retransmitted from its start. */
  restart(): void {
    this.#left = 0
    this.#skipBytes = 0
  }

  begin(flags: number, number: number, length: number): Malformed | undefined {
    const step = (number - ((this.#received + 1) % twoTo32)) | 0
    if (step > 0) return 'sequence'
    this.#left = length
    this.#isDuplicate = step < 0
    if (this.#isDuplicate) return undefined
    if (length === 0) return 'length'
    if (this.#assembledBytes > 0) {
      if (flags !== this.#flags || length !== this.#length) return 'sequence'
      this.#skipBytes = this.#assembledBytes
      return undefined
    }
    const isFirst = (flags & firstFlag) !== 0
    if (isFirst !== (this.#reassembler === undefined)) return 'order'
    if (isFirst && length < frameHeadBytes) return 'length'
    this.#flags = flags
    this.#length = length
    return undefined
  }

  piece(bytes: Uint8Array): Malformed | undefined {
    this.#left -= bytes.byteLength
    if (this.#isDuplicate) return undefined
    if (
      bytes.byteLength === this.#length &&
      this.#assembledBytes === 0 &&
      (this.#flags & wholeFlags) === wholeFlags
    ) {
      const head = readHeader(bytes, 0)
      if (head === undefined) return 'frame'
      if (head.attachments === 0) return this.#takeWhole(bytes, head)
    }
    return this.#takePart(bytes)
  }

  /** Delivers buffered frames until `isOver`. */
  deliverBuffered(isOver: () => boolean): void {
    const held = this.#held
    this.#held = []
    for (const { frame, cost } of held) if (!isOver()) this.#deliver(frame, cost)
  }

  finish(): void {
    this.#reassembler?.release()
    this.#reassembler = undefined
    this.#held = []
  }

  #takeWhole(bytes: Uint8Array, head: FrameHeader): Malformed | undefined {
    if (head.bytes !== bytes.byteLength) return head.bytes < bytes.byteLength ? 'trailing' : 'frame'
    const reason = this.#overrun(head)
    if (reason !== undefined) return reason
    this.#received++
    this.#unacknowledgedBytes += bytes.byteLength
    const { headBytes, count } = head
    const wordBytes = count * recordWords * 4
    const at = bytes.byteOffset + headBytes
    const words =
      (at & 3) === 0
        ? new Int32Array(bytes.buffer, at, count * recordWords)
        : this.#wordsOf(bytes.subarray(headBytes, headBytes + wordBytes))
    const body = bytes.subarray(headBytes + wordBytes)
    this.#arrived({ words, count, body, attachments: [] }, head.bytes)
    return undefined
  }

  #takePart(bytes: Uint8Array): Malformed | undefined {
    const passed = Math.min(this.#skipBytes, bytes.byteLength)
    this.#skipBytes -= passed
    const fresh = bytes.subarray(passed)
    this.#reassembler ??= new FrameReassembler(this.#deps.pool, this.#checkCredit)
    const reason = this.#reassembler.put(fresh)
    if (reason !== undefined) return this.#discard(reason)
    this.#assembledBytes += fresh.byteLength
    if (this.#left > 0) return undefined
    return this.#endPart(this.#reassembler)
  }

  #endPart(reassembler: FrameReassembler): Malformed | undefined {
    const isLast = (this.#flags & lastFlag) !== 0
    if (isLast !== reassembler.isComplete) return this.#discard(isLast ? 'frame' : 'order')
    this.#received++
    this.#unacknowledgedBytes += this.#length
    this.#assembledBytes = 0
    if (!isLast) return undefined
    this.#reassembler = undefined
    this.#arrived(reassembler.frame(), reassembler.head?.bytes ?? 0)
    reassembler.release()
    return undefined
  }

  /** Discards a frame whose first segment was malformed, so that it is read afresh on retransmission. */
  #discard(reason: Malformed): Malformed {
    if ((this.#flags & firstFlag) === 0) return reason
    this.#reassembler?.release()
    this.#reassembler = undefined
    this.#assembledBytes = 0
    return reason
  }

  /** Checks against the acknowledged credit. An oversized frame is allowed if nothing else is in flight. */
  #overrun({ count, bytes }: FrameHeader): Malformed | undefined {
    const { room } = this.#deps
    const waiting = this.#bytes - this.#acknowledged.bytes
    if (waiting === 0) return undefined
    const records = this.#records - this.#acknowledged.records
    return records + count > room.records || waiting + bytes > room.bytes ? 'credit' : undefined
  }

  #arrived(frame: Frame, cost: number): void {
    this.#records += frame.count
    this.#bytes += cost
    if (this.#deps.isHeld() || this.#held.length > 0) this.#held.push({ frame: copyOf(frame), cost })
    else this.#deliver(frame, cost)
  }

  /** Counts first, so that a frame whose listener cuts the wire still counts as delivered. */
  #deliver(frame: Frame, cost: number): void {
    this.#recordsTaken += frame.count
    this.#bytesTaken += cost
    this.#deps.deliver(this.#deps.lane, frame)
  }

  /** Copies unaligned words into an aligned buffer. */
  #wordsOf(bytes: Uint8Array): Int32Array {
    if (this.#copied.byteLength < bytes.byteLength) this.#copied = new Int32Array(bytes.byteLength >> 2)
    new Uint8Array(this.#copied.buffer).set(bytes)
    return this.#copied
  }
}

function copyOf({ words, count, body, attachments }: Frame): Frame {
  return {
    words: words.slice(0, count * recordWords),
    count,
    body: new Uint8Array(body),
    attachments: [...attachments],
  }
}

const wholeFlags = firstFlag | lastFlag
const twoTo32 = 2 ** 32
