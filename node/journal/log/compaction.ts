// Rewrites closed segments without obsolete records and merges small ones.
import { CompactedSegment } from './compacted-segment.ts'
import { readRecords } from './frame.ts'
import { recordLength, tagsLength } from './group.ts'
import { frameHeaderBytes, segmentHeaderBytes } from './layout.ts'
import { inspect } from './segment-repair.ts'
import type { LogFiles } from './segment-repair.ts'
import type { Frame } from './frame.ts'
import type { Segment } from './segment.ts'
import type { StoredRecord } from './stored-record.ts'

export interface CompactionOptions {
  readonly signal?: AbortSignal
  progress?(bytesDone: number, bytesAll: number): void
  /** Awaited before these records are judged. */
  prepare?(records: readonly StoredRecord[]): Promise<void>
  /** Throttling hook, awaited with the number of bytes processed. */
  readonly pace?: ((bytes: number) => Promise<void> | undefined) | undefined
}

export interface CompactionOutcome {
  readonly bytesBefore: number
  readonly bytesAfter: number
  /** Records scanned. */
  readonly records: number
  readonly dropped: number
  /** Bytes freed. */
  readonly freed: number
}

type IsKept = (record: StoredRecord) => boolean

/** A segment with nothing to drop is still merged if it is at most 1/8 of the segment size. */
const smallShare = 8
/** Records that are looked at between two chances to pause. */
const recordsInTurnMax = 1_000

interface SegmentStats {
  readonly segment: Segment
  readonly records: number
  readonly dropped: number
  readonly keptBytes: number
  readonly isWhole: boolean
}

/** Replaces segments by atomic rename. Damaged segments are left for a repair. */
export class Compaction {
  readonly #deps: LogFiles
  readonly #isKept: IsKept
  readonly #options: CompactionOptions
  #bytesDone = 0
  #bytesAll = 0
  #records = 0
  #dropped = 0
  #freed = 0

  constructor(deps: LogFiles, isKept: IsKept, options: CompactionOptions) {
    this.#deps = deps
    this.#isKept = isKept
    this.#options = options
  }

  async run(): Promise<CompactionOutcome> {
    const bytesBefore = sumOf(this.#deps.segments)
    const closed = this.#deps.segments.slice(0, -1)
    this.#bytesAll = sumOf(closed)
    let together: SegmentStats[] = []
    for (const segment of closed) {
      const stats = await this.#analyze(segment)
      if (!this.#canMerge(stats, together)) {
        await this.#replace(together)
        together = []
      }
      if (stats.isWhole && (stats.dropped > 0 || together.length > 0)) together.push(stats)
    }
    await this.#replace(together)
    const bytesAfter = sumOf(this.#deps.segments)
    return { bytesBefore, bytesAfter, records: this.#records, dropped: this.#dropped, freed: this.#freed }
  }

  async #analyze(segment: Segment): Promise<SegmentStats> {
    let keptBytes = 0
    let records = 0
    let dropped = 0
    const isWhole = await this.#each(segment, async (frame) => {
      let kept = 0
      await this.#eachKept(frame, (record) => {
        keptBytes += recordLength(record, tagsLength(record.tags))
        kept++
      })
      if (kept > 0) keptBytes += frameHeaderBytes
      records += frame.count
      dropped += frame.count - kept
    })
    this.#records += records
    this.#bytesDone += segment.bytes
    this.#options.progress?.(this.#bytesDone, this.#bytesAll)
    return { segment, records, dropped, keptBytes, isWhole }
  }

  /** Whether a segment can be put together with those before it. */
  #canMerge(stats: SegmentStats, together: readonly SegmentStats[]): boolean {
    const isWorthIt = stats.dropped > 0 || stats.keptBytes <= this.#deps.segmentBytes / smallShare
    const bytes = together.reduce((sum, { keptBytes }) => sum + keptBytes, stats.keptBytes)
    return stats.isWhole && isWorthIt && bytes + segmentHeaderBytes <= this.#deps.segmentBytes
  }

  async #replace(batch: readonly SegmentStats[]): Promise<void> {
    if (batch.length === 0) return
    const { disk, folder, identity, segments, turns } = this.#deps
    const old = batch.map(({ segment }) => segment)
    const made = await CompactedSegment.begin(disk, folder, old)
    try {
      for (const segment of old) this.#dropped += await this.#copy(segment, made)
      await made.finish(identity, segments[segments.indexOf(old[0] as Segment) - 1])
      const segment = await turns.run(async () => {
        const renamed = await made.rename()
        // Update under the same lock: the file now has the new offsets.
        segments.splice(segments.indexOf(old[0] as Segment), old.length, renamed)
        this.#freed += sumOf(old) - renamed.bytes
        return renamed
      })
      await disk.syncFolder(folder)
      for (const one of old) if (one.file !== segment.file) await disk.remove(`${folder}/${one.file}`)
      await disk.syncFolder(folder)
    } finally {
      await made.discard()
    }
  }

  async #copy(segment: Segment, made: CompactedSegment): Promise<number> {
    let dropped = 0
    const isWhole = await this.#each(segment, async (frame) => {
      const kept = new Set<number>()
      await this.#eachKept(frame, ({ position }) => void kept.add(position))
      dropped += frame.count - kept.size
      await made.add(frame, kept)
    })
    if (isWhole) return dropped
    throw new Error(`"${segment.file}" became unreadable during compaction`)
  }

  async #eachKept(frame: Frame, take: (record: StoredRecord) => void): Promise<void> {
    for (let after = 0; after < frame.lastPosition;) {
      const records = readRecords(frame, after, recordsInTurnMax)
      await this.#options.prepare?.(records)
      for (const record of records) if (this.#isKept(record)) take(record)
      after = records.at(-1)?.position ?? frame.lastPosition
      await this.#options.pace?.((frame.length * records.length) / frame.count)
      this.#options.signal?.throwIfAborted()
    }
  }

  /** @returns whether all of it could be read */
  async #each(segment: Segment, take: (frame: Frame) => Promise<void>): Promise<boolean> {
    await inspect(this.#deps, segment, take)
    return !segment.isDamaged
  }
}

function sumOf(segments: readonly Segment[]): number {
  return segments.reduce((sum, { bytes }) => sum + bytes, 0)
}
