// The segmented append-only log that holds all records of a node's journal.
import { closed } from '../append-faults.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { checkIdentity } from './identity-file.ts'
import { Compaction } from './compaction.ts'
import { GroupCommit } from './group-commit.ts'
import { LogReader } from './log-reader.ts'
import { LogOpener } from './log-opener.ts'
import { segmentBytesMax, segmentNumber } from './layout.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { inspect, rewrite } from './segment-repair.ts'
import type { RecordSupplier } from './segment-repair.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { CompactionOptions, CompactionOutcome } from './compaction.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Done } from './group.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { LogFindings, StoredRecord } from './stored-record.ts'
import type { LogIdentity } from './segment-header.ts'
import type { LogOpenOptions } from './log-opener.ts'
import type { LogPage } from './log-reader.ts'
import type { LogTail, TailDeps } from './log-tail.ts'
import type { Segment } from './segment.ts'
import type { Frame } from './frame.ts'

export interface LogDeps {
  readonly disk: DurableDisk
  /** The caller must hold the lock on this folder. */
  readonly folder: string
  readonly identity: LogIdentity
  readonly clock: Clock
  /** Bytes of a segment before the next one is begun. Default and most: `segmentBytesMax`. */
  readonly segmentBytes?: number
}

/** Deals only in positions. Callers validate sequence numbers and epochs. */
export class Log {
  /** Problems found while opening, and not repaired since. */
  findings: LogFindings
  readonly #deps: TailDeps
  readonly #tail: LogTail
  readonly #commit: GroupCommit
  readonly #reader: LogReader
  readonly #mutex = new Mutex()
  readonly #shutdown = new AbortController()
  #compaction: Promise<unknown> | undefined

  /**
   * @throws {Fault} `journal-newer` `journal-foreign` `journal-damaged` the folder is not this node's, or not to be read by this program
   * @throws {Fault} `disk-failed`, and what `replay` throws
   */
  static async open(deps: LogDeps, opening: LogOpenOptions): Promise<Log> {
    const { disk, folder, identity, clock, segmentBytes = segmentBytesMax } = deps
    const logFolder = `${folder}/log`
    await disk.makeFolder(logFolder)
    const names = await disk.names(logFolder)
    const hasSegments = names.some((name) => segmentNumber(name) !== undefined)
    await checkIdentity(disk, folder, identity, hasSegments)
    const tailParts: TailDeps = { disk, folder: logFolder, identity, segmentBytes, segments: [] }
    const opened = new LogOpener(tailParts, opening)
    const tail = await opened.run()
    return new Log(tailParts, tail, { clock, findings: opened.findings })
  }

  private constructor(
    deps: TailDeps,
    tail: LogTail,
    { clock, findings }: { readonly clock: Clock; readonly findings: LogFindings },
  ) {
    this.#deps = deps
    this.#tail = tail
    this.#commit = new GroupCommit(clock, tail)
    this.#reader = new LogReader({ ...deps, turns: this.#mutex })
    this.findings = findings
  }

  /** The position after the last durable record. */
  get tip(): number {
    return this.#tail.tip
  }

  /** Set once it rejects all appends until it is reopened. */
  get failed(): Fault | undefined {
    return this.#tail.failed
  }

  get segments(): readonly Pick<
    Segment,
    'file' | 'firstPosition' | 'endPosition' | 'bytes' | 'isCompacted' | 'isDamaged'
  >[] {
    return this.#deps.segments
  }

  /** Durable bytes in all segments. */
  get bytes(): number {
    return this.#deps.segments.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  /** Called when positions [from, to) become durable, before their append callbacks. */
  get onDurable(): (from: number, to: number) => void {
    return this.#commit.onDurable
  }

  set onDurable(listener: (from: number, to: number) => void) {
    this.#commit.onDurable = listener
  }

  /**
   * Queues a record for the next group; its body is copied before this returns. `done` is called once, never within this call, in the order of
   * the calls. When a group fails, all that waits is refused with it, and their positions are given again.
   * Faults: `record-too-large` `journal-busy` `journal-full` `journal-closed` nothing was kept · `journal-failed`
   * @param written called once the record is written, before it is safe
   * @returns its position; 0 if it is refused at once
   */
  append(append: Append, done: Done, written?: () => void): number {
    return this.#commit.append(append, done, written)
  }

  /** See `GroupCommit.continuesReset`. */
  continuesReset(append: Append): boolean {
    return this.#commit.continuesReset(append)
  }

  /** Calls back asynchronously, after the callbacks of all earlier appends. */
  enqueueCallback(call: () => void): void {
    this.#commit.enqueueCallback(call)
  }

  /**
   * Reads up to `countMax` durable records in order. Unreadable ranges are skipped and reported.
   * @throws {Fault} `journal-closed` `disk-failed`
   */
  async read(from: number, countMax: number): Promise<LogPage> {
    if (this.#shutdown.signal.aborted) throw closed('read records')
    return this.#reader.read(from, countMax)
  }

  /**
   * Rewrites closed segments without the records that `isKept` rejects, preserving positions. Must not run
   * concurrently.
   * @param isKept called twice for a record, perhaps with different answers; it stays only after two times yes
   * @throws {Fault} `journal-closed` `disk-failed`, and the signal's reason
   */
  async compact(
    isKept: (record: StoredRecord) => boolean,
    options: CompactionOptions,
  ): Promise<CompactionOutcome> {
    this.#shutdown.signal.throwIfAborted()
    invariant(this.#compaction === undefined, 'A log was compacted twice at once')
    const { signal = this.#shutdown.signal } = options
    const either = { ...options, signal: AbortSignal.any([this.#shutdown.signal, signal]) }
    const running = new Compaction({ ...this.#deps, turns: this.#mutex }, isKept, either).run()
    this.#compaction = running.catch(() => {})
    try {
      return await running
    } finally {
      this.#compaction = undefined
    }
  }

  /** Reads every segment, and marks the damaged ones. `take` is awaited with each frame. */
  async check(take?: (frame: Frame) => unknown): Promise<void> {
    for (const segment of this.#deps.segments.slice())
      await inspect({ ...this.#deps, turns: this.#mutex }, segment, take)
  }

  /** Rewrites the closed segments that are marked. Must not run during a compaction. @returns their files */
  async repair(supply: RecordSupplier): Promise<string[]> {
    const { segments } = this.#deps
    const repaired: string[] = []
    for (const [index, segment] of segments.entries()) {
      const next = segments[index + 1]
      if (!segment.isDamaged || next === undefined) continue
      this.#shutdown.signal.throwIfAborted()
      const running = rewrite({ ...this.#deps, turns: this.#mutex }, [segment, next], supply)
      this.#compaction = running.catch(() => {})
      if ((await running.finally(() => (this.#compaction = undefined))) === undefined) continue
      repaired.push(segment.file)
      const holes = this.findings.holes.filter(({ file }) => file < segment.file || file >= next.file)
      this.findings = { ...this.findings, holes }
    }
    return repaired
  }

  /** See `GroupCommit.pause`. */
  pause(ms: number): Promise<() => void> {
    return this.#commit.pause(ms)
  }

  /** Closes the active segment, so that the next compaction includes it. */
  rotate(): Promise<void> {
    return this.#commit.rotate()
  }

  /** Flushes pending appends and cancels any compaction. */
  async close(): Promise<void> {
    this.#shutdown.abort(closed('compact the log'))
    const committed = this.#commit.close()
    await this.#compaction
    await committed
  }
}
