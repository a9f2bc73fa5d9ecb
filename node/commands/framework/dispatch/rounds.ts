// Zips one record per source into a single record, paced by the main thread's stream.
import { expired, within } from '../../../../runtime/time/timeout.ts'
import type { Source, SourceBatch, Sources } from './source.ts'
import type { ThreadResult, ThreadLocation } from './location.ts'

/** How long a round waits for threads that are late with their records, in milliseconds. */
const lateMsMax = 500

interface Stream<R> extends ThreadLocation {
  readonly iterator: AsyncIterator<SourceBatch<R>>
  /** A pending read, carried over to the next round. */
  next: Promise<IteratorResult<SourceBatch<R>>> | undefined
}

/** Starts immediately and runs until the main stream ends. Late sources miss the round. The caller must iterate it. */
export function inRounds<R>(
  sources: Sources<R>,
  merge: (parts: readonly ThreadResult<R>[]) => R,
): AsyncGenerator<R, void, void> {
  return rounds(sources, sources.fresh().map(begin), merge)
}

async function* rounds<R>(
  sources: Sources<R>,
  begun: Stream<R>[],
  merge: (parts: readonly ThreadResult<R>[]) => R,
): AsyncGenerator<R, void, void> {
  const { clock } = sources
  const signal = new AbortController().signal
  let streams = begun
  try {
    for (;;) {
      streams.push(...sources.fresh().map(begin))
      const [main, ...others] = streams
      if (main === undefined) return
      const first = await next(main)
      if (first.done === true) return
      const dueMs = clock.now() + lateMsMax
      const rest = await Promise.all(
        others.map((stream) => within(clock, { ms: Math.max(1, dueMs - clock.now()), signal }, next(stream))),
      )
      const ended = new Set(others.filter((_, index) => isEnd(rest[index])))
      streams = streams.filter((stream) => !ended.has(stream))
      yield merge([first, ...rest].flatMap((result) => (result === expired ? [] : partOf(result))))
    }
  } finally {
    for (const { iterator } of streams) void iterator.return?.()
  }
}

function begin<R>({ batches, ...location }: Source<R>): Stream<R> {
  return { ...location, iterator: batches[Symbol.asyncIterator](), next: undefined }
}

async function next<R>(stream: Stream<R>): Promise<IteratorResult<SourceBatch<R>>> {
  stream.next ??= stream.iterator.next()
  const result = await stream.next
  stream.next = undefined
  return result
}

function isEnd(result: IteratorResult<unknown> | typeof expired | undefined): boolean {
  return result !== expired && result?.done === true
}

/** Keeps only the newest record of a batch. */
function partOf<R>(result: IteratorResult<SourceBatch<R>>): ThreadResult<R>[] {
  if (result.done === true) return []
  const { records, dropped: _past, ...location } = result.value
  const data = records.at(-1)
  return data === undefined ? [] : [{ ...location, data }]
}
