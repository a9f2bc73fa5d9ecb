// Writes a compacted segment to a temporary file and renames it when complete.
import { writeAll } from '../../../runtime/contracts/disk-writes.ts'
import { replaceSegment } from './displaced-segments.ts'
import { Group, recordLength, tagsLength } from './group.ts'
import { rawRecords } from './frame.ts'
import { encodeSegmentHeader, identityMarks } from './segment-header.ts'
import { formatVersion, segmentHeaderBytes, segmentName } from './layout.ts'
import { Segment } from './segment.ts'
import { unfinishedSuffix } from './list-segments.ts'
import type { StoredRecord } from './stored-record.ts'
import type { DiskFile, DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { Frame } from './frame.ts'
import type { LogIdentity, SegmentHeader } from './segment-header.ts'
import type { Mark } from './segment.ts'

/** Sync in small steps, because one large sync would delay concurrent appends. */
const syncBytes = 1_048_576

export class CompactedSegment {
  readonly #disk: DurableDisk
  readonly #folder: string
  readonly #file: DiskFile
  readonly #old: readonly Segment[]
  readonly #name: string
  readonly #number: number
  readonly #group = new Group()
  readonly #marks: Mark[] = []
  #bytes = segmentHeaderBytes
  #bytesSynced = 0
  #header: SegmentHeader | undefined
  #isRenamed = false
  #displaced: string | undefined

  /** @param old the adjacent segments to replace, in order */
  static async begin(disk: DurableDisk, folder: string, old: readonly Segment[]): Promise<CompactedSegment> {
    const name = `${segmentName(old[0]?.number ?? 1)}${unfinishedSuffix}`
    if ((await disk.names(folder)).includes(name)) await disk.remove(`${folder}/${name}`)
    const file = await disk.open(`${folder}/${name}`, 'create')
    return new CompactedSegment(disk, folder, file, old)
  }

  private constructor(disk: DurableDisk, folder: string, file: DiskFile, old: readonly Segment[]) {
    this.#disk = disk
    this.#folder = folder
    this.#file = file
    this.#old = old
    this.#number = old[0]?.number ?? 1
    this.#name = segmentName(this.#number)
  }

  /** @param kept the positions of the frame's records that stay */
  async add(frame: Frame, kept: ReadonlySet<number>): Promise<void> {
    for (const { position, raw } of rawRecords(frame)) {
      if (!kept.has(position)) continue
      if (!this.#group.hasRoom(raw.length) || !this.#group.canEncodePosition(position)) await this.#flush()
      this.#group.addRaw(raw, position)
    }
  }

  async addRecord(record: StoredRecord): Promise<void> {
    const tagBytes = tagsLength(record.tags)
    const bytes = recordLength(record, tagBytes)
    if (!this.#group.hasRoom(bytes) || !this.#group.canEncodePosition(record.position)) await this.#flush()
    const append = record.isCopy === true ? { ...record, owner: record.epoch } : record
    this.#group.add(append, record.position, bytes, tagBytes)
  }

  /** Writes the header last and syncs the temporary file. */
  async finish(identity: LogIdentity, previous: Segment | undefined): Promise<void> {
    await this.#flush()
    const header = {
      version: formatVersion,
      number: this.#number,
      lastNumber: this.#old.at(-1)?.lastNumber ?? this.#number,
      firstPosition: this.#old[0]?.firstPosition ?? 1,
      previousBytes: previous?.bytes ?? 0,
      endPosition: this.#old.at(-1)?.endPosition ?? 1,
      bytes: this.#bytes,
      ...identityMarks(identity),
    }
    await writeAll(this.#file, encodeSegmentHeader(header), 0)
    await this.#file.sync()
    this.#header = header
  }

  /** Puts it in the place of the first of the old ones. */
  async rename(): Promise<Segment> {
    const finished = `${this.#folder}/${this.#name}${unfinishedSuffix}`
    this.#displaced = await replaceSegment(this.#disk, this.#folder, finished, this.#name)
    this.#isRenamed = true
    const segment = new Segment(this.#header as SegmentHeader, this.#bytes)
    for (const { position, offset } of this.#marks) segment.mark(position, offset)
    return segment
  }

  /** Closes the file, and deletes it unless it was renamed. Deletes the segment that it has displaced. */
  async discard(): Promise<void> {
    await this.#file.close()
    if (this.#displaced !== undefined) await this.#disk.remove(this.#displaced)
    if (!this.#isRenamed) await this.#disk.remove(`${this.#folder}/${this.#name}${unfinishedSuffix}`)
  }

  async #flush(): Promise<void> {
    if (this.#group.count === 0) return
    const frame = this.#group.seal(this.#number, this.#bytes)
    await writeAll(this.#file, frame, this.#bytes)
    this.#marks.push({ position: this.#group.firstPosition, offset: this.#bytes })
    this.#bytes += frame.length
    this.#group.clear()
    if (this.#bytes - this.#bytesSynced < syncBytes) return
    await this.#file.sync()
    this.#bytesSynced = this.#bytes
  }
}
