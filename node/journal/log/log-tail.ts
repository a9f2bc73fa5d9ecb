// Writes the active segment, rotates it when full, and handles disk failures.
import { writeAll } from '../../../runtime/contracts/disk-writes.ts'
import { beginningHeader, encodeSegmentHeader } from './segment-header.ts'
import { segmentHeaderBytes, segmentName } from './layout.ts'
import { failed, failedBefore, full, writeDiscarded } from './log-faults.ts'
import { Segment } from './segment.ts'
import { diskErrorKindOf } from '../../../runtime/contracts/disk-fault.ts'
import type { DiskFile, DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Group } from './group.ts'
import type { LogIdentity } from './segment-header.ts'

export interface TailDeps {
  readonly disk: DurableDisk
  /** Where the segments are. */
  readonly folder: string
  readonly identity: LogIdentity
  /** Bytes of a segment before the next one is begun. */
  readonly segmentBytes: number
  /** All of the log in order; the tail adds those that it begins. */
  readonly segments: Segment[]
}

/**
 * A closed segment is never appended to again; the next header records its length. A segment is abandoned after a
 * failed sync, because the OS may mark unwritten pages as clean.
 */
export class LogTail {
  readonly #deps: TailDeps
  #file: DiskFile | undefined
  #tip: number
  #failed: Fault | undefined

  /** @param file the last segment, durable up to its `bytes`; undefined to create one on the first write */
  constructor(deps: TailDeps, file: DiskFile | undefined, tip: number) {
    this.#deps = deps
    this.#file = file
    this.#tip = tip
  }

  /** The position after the last durable record. */
  get tip(): number {
    return this.#tip
  }

  /** Set once the log has failed permanently. */
  get failed(): Fault | undefined {
    return this.#failed
  }

  /**
   * Resolves when the group is durable.
   * @param written called during the sync, after which only `journal-failed` can occur
   * @throws {Fault} `journal-full` nothing was stored · `journal-failed`
   */
  async write(group: Group, written: () => void): Promise<void> {
    if (this.#failed !== undefined) throw this.#failed
    const { file, segment } = await this.#segmentFor(group.length)
    const frame = group.seal(segment.number, segment.bytes)
    try {
      await writeAll(file, frame, segment.bytes)
    } catch (error) {
      throw await this.#handleWriteError(file, segment, error)
    }
    try {
      const safe = file.sync()
      written()
      await safe
    } catch (error) {
      throw await this.#abandonSegment(file, segment, error)
    }
    segment.mark(group.firstPosition, segment.bytes)
    segment.bytes += frame.length
    this.#tip = group.firstPosition + group.count
    segment.endPosition = this.#tip
  }

  /** Begins a new segment, unless the last one is empty. Must not run during a write. */
  async rotate(): Promise<void> {
    if (this.#failed !== undefined) throw this.#failed
    await this.#segmentFor(Infinity)
  }

  async close(): Promise<void> {
    const file = this.#file
    this.#file = undefined
    await file?.close()
  }

  /** The segment that a frame goes to: the next one if this one is full. */
  async #segmentFor(bytes: number): Promise<{ file: DiskFile; segment: Segment }> {
    const last = this.#deps.segments.at(-1)
    const hasRoom =
      last !== undefined &&
      (last.bytes + bytes <= this.#deps.segmentBytes ||
        (last.bytes === segmentHeaderBytes && !last.isDamaged))
    if (this.#file !== undefined && hasRoom) return { file: this.#file, segment: last }
    // Its contents are already synced.
    await this.close().catch(() => {})
    try {
      return await this.#begin()
    } catch (error) {
      if (diskErrorKindOf(error) === 'full') throw full(this.#nextName(), error)
      throw this.#fail(error)
    }
  }

  /** On a full disk, truncates the partial write and keeps using the segment. */
  async #handleWriteError(file: DiskFile, segment: Segment, error: unknown): Promise<Fault> {
    if (diskErrorKindOf(error) !== 'full') return this.#abandonSegment(file, segment, error)
    try {
      await file.truncate(segment.bytes)
      return full(segment.file, error)
    } catch {
      return this.#abandonSegment(file, segment, error)
    }
  }

  /**
   * Rotates away from a failed segment. The new header guarantees that the group cannot reappear. If rotation
   * fails, the outcome is unknown and appends are rejected until the log is reopened.
   */
  async #abandonSegment(file: DiskFile, segment: Segment, error: unknown): Promise<Fault> {
    this.#file = undefined
    // Both may fail as well, and nothing depends on them: the next segment's header says where this one ends.
    await file.truncate(segment.bytes).catch(() => {})
    await file.close().catch(() => {})
    try {
      await this.#begin()
    } catch (failure) {
      this.#fail(failure)
      return failed(segment.file, error)
    }
    return writeDiscarded(segment.file, error)
  }

  async #begin(): Promise<{ file: DiskFile; segment: Segment }> {
    const { segments, identity } = this.#deps
    const last = segments.at(-1)
    const header = beginningHeader(
      (last?.lastNumber ?? 0) + 1,
      this.#tip,
      last === undefined ? 0 : last.bytes,
      identity,
    )
    const file = await this.#create(segmentName(header.number), encodeSegmentHeader(header))
    const segment = new Segment(header, segmentHeaderBytes)
    segments.push(segment)
    this.#file = file
    return { file, segment }
  }

  /** Replaces any file left by an earlier attempt. */
  async #create(name: string, header: Buffer): Promise<DiskFile> {
    const { disk, folder } = this.#deps
    if ((await disk.names(folder)).includes(name)) await disk.remove(`${folder}/${name}`)
    const file = await disk.open(`${folder}/${name}`, 'create')
    try {
      await writeAll(file, header, 0)
      await file.sync()
      await disk.syncFolder(folder)
      return file
    } catch (error) {
      await file.close().catch(() => {})
      throw error
    }
  }

  #fail(error: unknown): Fault {
    this.#failed = failedBefore(this.#nextName(), error)
    return this.#failed
  }

  #nextName(): string {
    return segmentName((this.#deps.segments.at(-1)?.lastNumber ?? 0) + 1)
  }
}
