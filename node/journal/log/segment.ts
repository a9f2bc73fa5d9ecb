// In-memory metadata of one log file, with a sparse index from positions to offsets.
import { partitionPoint } from '../../../runtime/base/binary-search.ts'
import { segmentHeaderBytes, segmentName } from './layout.ts'
import { isCompacted } from './segment-header.ts'
import type { SegmentHeader } from './segment-header.ts'

/** Minimum distance between sparse index entries. */
const markBytesMin = 262_144

export interface Mark {
  readonly position: number
  readonly offset: number
}

export class Segment {
  readonly number: number
  /** The last segment number merged into this one. */
  readonly lastNumber: number
  readonly file: string
  readonly firstPosition: number
  /** The position after its last record, including dropped ones. */
  endPosition: number
  /** Durable length. */
  bytes: number
  readonly isCompacted: boolean
  /** Compaction skips a damaged segment until it is repaired. */
  isDamaged = false
  readonly #marks: Mark[]

  constructor(
    header: Pick<SegmentHeader, 'number' | 'lastNumber' | 'firstPosition' | 'endPosition'>,
    bytes: number,
  ) {
    this.number = header.number
    this.lastNumber = header.lastNumber
    this.file = segmentName(header.number)
    this.firstPosition = header.firstPosition
    this.endPosition = Math.max(header.firstPosition, header.endPosition)
    this.bytes = bytes
    this.isCompacted = isCompacted(header)
    this.#marks = [{ position: header.firstPosition, offset: segmentHeaderBytes }]
  }

  /** Remembers where a frame begins, if it is far enough from the last place. */
  mark(position: number, offset: number): void {
    const last = this.#marks.at(-1)
    if (last === undefined || offset >= last.offset + markBytesMin) this.#marks.push({ position, offset })
  }

  /** The offset from which to scan for a position. */
  offsetBefore(position: number): number {
    const after = partitionPoint(this.#marks, (mark) => mark.position <= position)
    return this.#marks[Math.max(0, after - 1)]?.offset ?? segmentHeaderBytes
  }
}
