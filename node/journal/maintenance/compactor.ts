// Uses the index to decide which records compaction drops from the log.
import { abortSignalOf } from './abort-signal.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isSuperseded } from '../index/head.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { Checkpointer } from '../index/checkpointer.ts'
import type { CompactReport, MaintenanceOptions } from './maintenance.ts'
import type { CompactionOutcome } from '../log/compaction.ts'
import type { IndexLock } from '../index/index-lock.ts'
import type { Head } from '../index/head.ts'
import type { Log } from '../log/log.ts'
import type { RecordIndex } from '../index/record-index.ts'
import type { StoredRecord } from '../log/stored-record.ts'

/** Throttling cost of reading one head. */
const headBytes = 256
/** Actors whose bounds stay in memory. Bounds only advance, so outdated ones merely keep more. */
const boundsCached = 250_000
/** Stale tag entries that are removed from the index at once. */
const tagsForgottenAtOnce = 10_000

export interface CompactorDeps {
  readonly log: Log
  readonly index: RecordIndex
  readonly gate: IndexLock
  readonly checkpointing: Checkpointer
  readonly tip: () => number
}

export interface CompactorOptions extends MaintenanceOptions {
  /** Skips unindexed records instead of checkpointing first. */
  readonly isInBackground: boolean
  /** Throttling hook, awaited with the number of bytes processed. */
  readonly pace: (bytes: number) => Promise<void> | undefined
}

export interface Compacted extends CompactReport {
  readonly bytesFreed: number
}

/** An actor's retention bounds. */
type Bounds = Pick<Head, 'floor' | 'previousSeq' | 'position' | 'keepPosition' | 'wakePosition'>

export class Compactor {
  readonly #deps: CompactorDeps
  readonly #options: CompactorOptions
  readonly #bounds = new Map<string, Bounds | undefined>()
  readonly #tags: (readonly [tag: string, position: number])[] = []
  #indexedUpTo = 0

  constructor(deps: CompactorDeps, options: CompactorOptions) {
    this.#deps = deps
    this.#options = options
  }

  async run(): Promise<Compacted> {
    const { log, checkpointing, gate, index, tip } = this.#deps
    const { erases = false } = this.#options
    if (erases || this.#options.isInBackground) await log.rotate()
    if (!this.#options.isInBackground) await checkpointing.run(tip)
    this.#indexedUpTo = checkpointing.position
    const segmentsBefore = log.segments.length
    const droppableBytes = checkpointing.droppableBytes
    const openBytes = this.#options.isInBackground ? 0 : (log.segments.at(-1)?.bytes ?? 0)
    checkCancelled(this.#options.signal, 'compact the journal')
    const outcome = await this.#pass()
    await gate.run(async () => {
      await index.forgetTags(this.#tags.splice(0))
      // Remaining droppable bytes are in the open segment or were added meanwhile.
      checkpointing.droppableBytes -= Math.max(0, droppableBytes - openBytes)
    })
    // Outside the lock, because actors must be able to recover meanwhile.
    if (erases) await index.compact()
    return {
      bytesBefore: outcome.bytesBefore,
      bytesAfter: outcome.bytesAfter,
      segmentsBefore,
      segmentsAfter: log.segments.length,
      recordsDropped: outcome.dropped,
      bytesFreed: outcome.freed,
    }
  }

  async #pass(): Promise<CompactionOutcome> {
    const { progress, signal } = this.#options
    const { gate, index } = this.#deps
    const pace = (bytes: number): Promise<void> | undefined =>
      this.#tags.length < tagsForgottenAtOnce
        ? this.#options.pace(bytes)
        : gate.run(() => index.forgetTags(this.#tags.splice(0)))
    try {
      return await this.#deps.log.compact((record) => this.#isKept(record), {
        pace,
        prepare: (records) => this.#readBounds(records),
        ...(signal === undefined ? {} : { signal: abortSignalOf(signal) }),
        ...(progress === undefined ? {} : { progress }),
      })
    } catch (error) {
      checkCancelled(signal, 'compact the journal')
      throw error
    }
  }

  async #readBounds(records: readonly StoredRecord[]): Promise<void> {
    const { gate, index } = this.#deps
    if (this.#bounds.size >= boundsCached) this.#bounds.clear()
    const ids = [...new Set(records.map(({ id }) => id))].filter((id) => !this.#bounds.has(id)).toSorted()
    if (ids.length === 0) return
    const heads = await gate.run(() => index.heads(ids))
    for (const [place, id] of ids.entries()) this.#bounds.set(id, boundsOf(heads[place]))
    await this.#options.pace(ids.length * headBytes)
  }

  #isKept(record: StoredRecord): boolean {
    // The bounds do not reflect unindexed records.
    if (record.position > this.#indexedUpTo) return true
    const bounds = this.#bounds.get(record.id)
    if (bounds === undefined || !isSuperseded(bounds, record.kind, record.seq)) return true
    if (isNeededForRebuild(bounds, record)) return true
    for (const tag of record.tags) this.#tags.push([tag, record.position])
    return false
  }
}

/** Undefined keeps all records, also those of an actor whose head is unreadable. */
function boundsOf(head: Head | null | undefined): Bounds | undefined {
  if (!head || (head.floor <= 1 && head.previousSeq === 0)) return undefined
  const { floor, previousSeq, position, keepPosition, wakePosition } = head
  return { floor, previousSeq, position, keepPosition, wakePosition }
}

/** Whether rebuilding the index without this record would yield a different head. */
function isNeededForRebuild(bounds: Bounds, { position }: StoredRecord): boolean {
  // Includes a record that clears the wake time, since an older one that sets it may be retained.
  return position === bounds.position || position === bounds.keepPosition || position === bounds.wakePosition
}

export function checkCancelled(signal: CancelSignal | undefined, attempt: string): void {
  if (signal?.aborted === true) throw maintenanceCancelled(attempt)
}

export function maintenanceCancelled(attempt: string): Fault {
  return new Fault('command-cancelled', `Cannot ${attempt}: it was cancelled`, {
    hint: 'Run the command again.',
  })
}
