// Opens a log: cleans up after a crash, replays records and finds the append position.
import { recoverDisplaced } from './displaced-segments.ts'
import { readRecords } from './frame.ts'
import { supersededSegments, isUninitialized, listSegments, unfinishedSuffix } from './list-segments.ts'
import { isCompacted } from './segment-header.ts'
import { LogTail } from './log-tail.ts'
import { LogWalk } from './log-walk.ts'
import { Segment } from './segment.ts'
import type { DiskFile } from '../../../runtime/contracts/disk.ts'
import type { Frame } from './frame.ts'
import type { FoundSegment } from './list-segments.ts'
import type { LogFindings, StoredRecord } from './stored-record.ts'
import type { TailDeps } from './log-tail.ts'

export interface LogOpenOptions {
  /** Replay the records after this position; 0 for all. */
  readonly after: number
  /** A later position that the log is known to have reached. */
  readonly reached?: number
  /** Called per frame, in order. Bodies are views; copy them to avoid retaining the buffer. */
  replay(records: readonly StoredRecord[]): void | Promise<void>
  progress?(bytesDone: number, bytesAll: number): void
}

/** Modifies files only to truncate a torn tail and delete orphans. */
export class LogOpener {
  readonly #deps: TailDeps
  readonly #options: LogOpenOptions
  readonly #walk: LogWalk
  #bytesAll = 0
  #tornBytes = 0
  #isShort = false
  #tornFile: string | undefined

  constructor(deps: TailDeps, wanted: LogOpenOptions) {
    this.#deps = deps
    this.#options = wanted
    this.#walk = new LogWalk(deps.disk, deps.folder, {
      after: wanted.after,
      frame: (_, frame) => this.#replay(frame),
      torn: (file, _, bytes) => this.#torn(file, bytes),
      progress: (bytesDone) => wanted.progress?.(bytesDone, this.#bytesAll),
    })
  }

  get findings(): LogFindings {
    const { holes } = this.#walk.gaps
    const short = this.#isShort ? { isShort: true as const } : {}
    return this.#tornFile === undefined
      ? { tornBytes: 0, holes, ...short }
      : { tornBytes: this.#tornBytes, tornFile: this.#tornFile, holes, ...short }
  }

  /** @throws {Fault} `journal-newer` `journal-foreign` `disk-failed`, and what `replay` throws */
  async run(): Promise<LogTail> {
    const found = await this.#cleanUp()
    this.#bytesAll = found.reduce((sum, { size }) => sum + size, 0)
    const { segments } = this.#deps
    for (const [index, one] of found.entries()) {
      this.#addMissingBefore(one.number)
      segments.push(await this.#walk.take(one, found[index + 1]))
    }
    const { gaps: ledger } = this.#walk
    const reached = Math.max(this.#options.after, this.#options.reached ?? 0)
    this.#isShort = ledger.expected <= reached
    if (this.#isShort && found.length === 0) this.#addMissingBefore(2)
    ledger.reach(reached + 1)
    for (const segment of segments) segment.isDamaged ||= ledger.isDamaged(segment.file)
    const last = found.at(-1)
    const goesOn = last?.header !== undefined && !isCompacted(last.header)
    const file = goesOn ? await this.#reopened(segments.at(-1) as Segment) : undefined
    return new LogTail(this.#deps, file, ledger.expected)
  }

  /** An empty, damaged segment stands for missing files, so that they are reported and repaired like any damage. */
  #addMissingBefore(nextNumber: number): void {
    const { segments } = this.#deps
    const number = (segments.at(-1)?.lastNumber ?? 0) + 1
    // The repair of a damaged segment also covers the files that are missing after it.
    if (nextNumber <= number || segments.at(-1)?.isDamaged === true) return
    const firstPosition = this.#walk.gaps.expected
    const missing = new Segment({ number, lastNumber: nextNumber - 1, firstPosition, endPosition: 0 }, 0)
    missing.isDamaged = true
    segments.push(missing)
  }

  /** Deletes temporary files, superseded segments and an uninitialized last segment. */
  async #cleanUp(): Promise<FoundSegment[]> {
    const { disk, folder, identity } = this.#deps
    await recoverDisplaced(disk, folder)
    const found = await listSegments(disk, folder, identity)
    const names = await disk.names(folder)
    const rest = [
      ...names.filter((name) => name.endsWith(unfinishedSuffix)),
      ...supersededSegments(found).map(({ file }) => file),
    ]
    const kept = found.filter(({ file }) => !rest.includes(file))
    const last = kept.at(-1)
    if (last !== undefined && isUninitialized(last)) {
      kept.pop()
      rest.push(last.file)
      this.#torn(last.file, last.size)
    }
    for (const name of rest) await disk.remove(`${folder}/${name}`)
    if (rest.length > 0) await disk.syncFolder(folder)
    return kept
  }

  async #replay(frame: Frame): Promise<void> {
    const { after } = this.#options
    if (frame.lastPosition > after) await this.#options.replay(readRecords(frame, after))
  }

  /** Syncs first, because replayed data may exist only in the page cache. */
  async #reopened(last: Segment): Promise<DiskFile> {
    const { disk, folder } = this.#deps
    const file = await disk.open(`${folder}/${last.file}`, 'write')
    try {
      if ((await file.size()) > last.bytes) await file.truncate(last.bytes)
      await file.sync()
      await disk.syncFolder(folder)
      return file
    } catch (error) {
      await file.close().catch(() => {})
      throw error
    }
  }

  #torn(file: string, bytes: number): void {
    this.#tornBytes += bytes
    this.#tornFile = file
  }
}
