// Merges streams by timestamp within a short reordering window.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { Feed } from './feed.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Source, SourceBatch, Sources } from './source.ts'

/** The reordering window. */
const reorderWindowMs = 20
/** Polling interval for new sources. */
const pollMs = 250
/** Maximum records sorted at once. */
const sortedMax = 10_000

/** How the records of one kind are interleaved. */
export interface Interleaving<R> {
  /** The records to emit for a batch, including a notice if some were dropped. */
  recordsOf(batch: SourceBatch<R>): readonly R[]
  compare(a: R, b: R): number
  /** Maximum records emitted. */
  readonly count: number
}

/** Starts immediately and runs until all sources end or `count` is reached. The caller must iterate it. */
export function interleaved<R>(sources: Sources<R>, how: Interleaving<R>): AsyncGenerator<R, void, void> {
  return inOrder(new Joined(sources, how.recordsOf), sources.clock, how)
}

async function* inOrder<R>(
  joined: Joined<R>,
  clock: Clock,
  { compare, count }: Interleaving<R>,
): AsyncGenerator<R, void, void> {
  let left = count
  try {
    for (;;) {
      const first = await joined.feed.take(sortedMax)
      if (first.length === 0) break
      if (!joined.isEnded) await pause(clock, reorderWindowMs)
      const records = [...first, ...joined.feed.takeNow(sortedMax)].toSorted(compare)
      for (const record of records.slice(0, left)) yield record
      left -= records.length
      if (left <= 0) return
    }
    if (joined.fault !== undefined) throw joined.fault
  } finally {
    joined.close()
  }
}

/** All streams in one feed. */
class Joined<R> {
  readonly feed: Feed<R> = new Feed()
  fault: Fault | undefined = undefined
  readonly #sources: Sources<R>
  readonly #recordsOf: (batch: SourceBatch<R>) => readonly R[]
  readonly #iterators = new Set<AsyncIterator<SourceBatch<R>>>()
  #alarm: { cancel(): void } | undefined = undefined
  isEnded = false

  constructor(sources: Sources<R>, recordsOf: (batch: SourceBatch<R>) => readonly R[]) {
    this.#sources = sources
    this.#recordsOf = recordsOf
    this.#poll()
  }

  close(): void {
    this.#end()
    // Not awaited: `return` blocks until an idle source produces its next record.
    for (const iterator of this.#iterators) void iterator.return?.()
  }

  #end(): void {
    this.isEnded = true
    this.#alarm?.cancel()
    this.feed.end()
  }

  #poll(): void {
    const { clock } = this.#sources
    for (const source of this.#sources.fresh()) void this.#follow(source)
    this.#alarm = clock.alarm(clock.now() + pollMs, () => this.#poll())
  }

  async #follow({ batches, id }: Source<R>): Promise<void> {
    const { clock } = this.#sources
    const iterator = batches[Symbol.asyncIterator]()
    this.#iterators.add(iterator)
    try {
      for (let next = await iterator.next(); next.done !== true; next = await iterator.next())
        for (const record of this.#recordsOf(next.value)) this.feed.push(record)
    } catch (error) {
      this.fault = Fault.wrap(error, 'command-failed', 'Cannot continue the stream')
    }
    this.#iterators.delete(iterator)
    if (this.#iterators.size === 0 || this.fault !== undefined) this.#end()
    // All sources have the same limits, but a blocked thread never reaches them: end shortly after the main thread.
    else if (id === 0) this.#alarm = clock.alarm(clock.now() + pollMs, () => this.#end())
  }
}
