// Maps unreadable byte ranges of the log to the positions that they may have held.
import { isCompacted } from './segment-header.ts'
import { recordHeaderBytes, segmentHeaderBytes, segmentName } from './layout.ts'
import type { Frame } from './frame.ts'
import type { FoundSegment } from './list-segments.ts'
import type { LogHole } from './stored-record.ts'

type MissingRange = Pick<LogHole, 'file' | 'offset' | 'bytes'>

/** A hole is closed by the next position that is known. */
export class GapTracker {
  readonly holes: LogHole[] = []
  /** The position that comes next if nothing is missing. */
  expected = 1
  #number = 1
  #open: MissingRange[] = []
  #readTo: MissingRange = { file: segmentName(1), offset: 0, bytes: 0 }
  readonly #damaged = new Set<string>()

  /** Records a corrupt or missing byte range. */
  addMissing(file: string, offset: number, bytes: number): void {
    this.#open.push({ file, offset, bytes })
    this.#damaged.add(file)
  }

  isDamaged(file: string): boolean {
    return this.#damaged.has(file)
  }

  begin({ number, file, header }: FoundSegment): void {
    if (number > this.#number) this.addMissing(segmentName(this.#number), 0, 0)
    if (header !== undefined) this.#settle(header.firstPosition)
    else this.addMissing(file, 0, segmentHeaderBytes)
    this.#number = (header?.lastNumber ?? number) + 1
    this.#readTo = { file, offset: segmentHeaderBytes, bytes: 0 }
  }

  /** Advances past a frame if its positions are consistent with the earlier ones. */
  acceptFrame({ file, header }: FoundSegment, frame: Frame): boolean {
    const { firstPosition, lastPosition } = frame
    const mayLeap = header !== undefined && isCompacted(header)
    const isDense = lastPosition - firstPosition + 1 === frame.count
    if (firstPosition < this.expected || !(mayLeap || isDense)) return false
    if (!mayLeap || this.#open.length > 0) this.#settle(firstPosition)
    this.expected = lastPosition + 1
    this.#readTo = { file, offset: frame.offset + frame.length, bytes: 0 }
    return true
  }

  /** Finishes a segment, trusting the end position in its own header or the next one. */
  end({ header }: FoundSegment, next: FoundSegment | undefined): void {
    if (header !== undefined && isCompacted(header)) {
      if (this.#open.length > 0) this.#settle(header.endPosition)
      this.expected = Math.max(this.expected, header.endPosition)
    }
    if (next !== undefined || this.#open.length === 0) return
    const bytes = this.#open.reduce((sum, one) => sum + one.bytes, 0)
    // The number of lost records is unknown, so skip every position they could have used.
    this.#settle(this.expected + Math.ceil(bytes / recordHeaderBytes))
  }

  /** Advances to a position that the log is known to have reached. */
  reach(position: number): void {
    this.#settle(position)
  }

  #settle(to: number): void {
    if (to > this.expected && this.#open.length === 0) {
      this.#open.push(this.#readTo)
      this.#damaged.add(this.#readTo.file)
    }
    const fromPosition = this.expected
    const toPosition = Math.max(to, fromPosition)
    for (const lack of this.#open) this.holes.push({ ...lack, fromPosition, toPosition })
    this.#open = []
    this.expected = toPosition
  }
}
