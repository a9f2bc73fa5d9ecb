// A read-only scan of all segments that tracks unreadable ranges.
import { GapTracker } from './gap-tracker.ts'
import { isCompacted } from './segment-header.ts'
import { segmentHeaderBytes } from './layout.ts'
import { Segment } from './segment.ts'
import { SegmentScan } from './segment-scan.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { FoundSegment } from './list-segments.ts'
import type { Frame } from './frame.ts'
import type { Gap } from './segment-scan.ts'

export interface WalkVisitor {
  /** Segments with no higher positions are passed over. */
  readonly after: number
  /** Called for each valid frame, in order. */
  frame(segment: Segment, frame: Frame): void | Promise<void>
  /** Called for a torn write at the end of the log. */
  torn(file: string, offset: number, bytes: number): void
  progress(bytesDone: number): void
}

export class LogWalk {
  readonly gaps: GapTracker = new GapTracker()
  readonly #disk: DurableDisk
  readonly #folder: string
  readonly #visitor: WalkVisitor
  #bytesDone = 0

  constructor(disk: DurableDisk, folder: string, visitor: WalkVisitor) {
    this.#disk = disk
    this.#folder = folder
    this.#visitor = visitor
  }

  /** @returns the segment, limited to its valid length */
  async take(found: FoundSegment, next: FoundSegment | undefined): Promise<Segment> {
    this.gaps.begin(found)
    const end = closedAt(found, next)
    const segment = new Segment(headOf(found, this.gaps.expected), Math.min(end ?? found.size, found.size))
    const known = this.#knownEnd(found, next, end)
    if (known === undefined) await this.#scan(found, segment, next === undefined)
    else this.gaps.expected = Math.max(this.gaps.expected, known)
    if (end !== undefined && found.size < end) this.gaps.addMissing(found.file, found.size, end - found.size)
    this.gaps.end(found, next)
    segment.endPosition = Math.max(segment.firstPosition, this.gaps.expected)
    segment.isDamaged = this.gaps.isDamaged(found.file)
    this.#bytesDone += found.size
    this.#visitor.progress(this.#bytesDone)
    return segment
  }

  /** The end position of a segment that can be skipped: it has the expected length and needs no replay. */
  #knownEnd(
    found: FoundSegment,
    next: FoundSegment | undefined,
    end: number | undefined,
  ): number | undefined {
    const position = next?.header?.firstPosition
    const isNeeded = position === undefined || position > this.#visitor.after + 1
    if (found.header === undefined || end === undefined || isNeeded) return undefined
    if (next?.number !== found.header.lastNumber + 1) return undefined
    return found.size >= end ? position : undefined
  }

  async #scan(found: FoundSegment, segment: Segment, isLast: boolean): Promise<void> {
    const file = await this.#disk.open(`${this.#folder}/${found.file}`, 'read')
    try {
      const range = { segment: found.number, from: segmentHeaderBytes, to: segment.bytes }
      const scan = new SegmentScan(file, range)
      for (let step = await scan.step(); step !== undefined; step = await scan.step()) {
        if (step.frame === undefined) this.#gap(found, segment, { gap: step, isLast })
        else await this.#frame(found, segment, step.frame)
        this.#visitor.progress(this.#bytesDone + scan.offset)
      }
    } finally {
      await file.close()
    }
  }

  async #frame(found: FoundSegment, segment: Segment, frame: Frame): Promise<void> {
    if (!this.gaps.acceptFrame(found, frame)) {
      this.gaps.addMissing(found.file, frame.offset, frame.length)
      return
    }
    segment.mark(frame.firstPosition, frame.offset)
    await this.#visitor.frame(segment, frame)
  }

  /** A gap at the end of the log is a torn write; anywhere else it is damage. */
  #gap(found: FoundSegment, segment: Segment, { gap, isLast }: { gap: Gap; isLast: boolean }): void {
    const isTorn = isLast && gap.isTail && found.header !== undefined && !isCompacted(found.header)
    if (!isTorn) {
      this.gaps.addMissing(found.file, gap.offset, gap.bytes)
      return
    }
    segment.bytes = gap.offset
    this.#visitor.torn(found.file, gap.offset, gap.bytes)
  }
}

/** The segment's valid length, if a header records it. */
function closedAt(found: FoundSegment, next: FoundSegment | undefined): number | undefined {
  if (found.header !== undefined && isCompacted(found.header)) return found.header.bytes
  const isNext = next?.header !== undefined && next.number === found.number + 1
  // A segment that release 0.2.0 compacted has 0 there.
  return isNext && next.header.previousBytes > 0 ? next.header.previousBytes : undefined
}

function headOf(
  { header, number }: FoundSegment,
  expected: number,
): ConstructorParameters<typeof Segment>[0] {
  return header ?? { number, lastNumber: number, firstPosition: expected, endPosition: 0 }
}
