// Opens a command's stream in every thread, including threads that start later.
import { Fault } from '../../../../runtime/fault.ts'
import { openRemote } from './command-client.ts'
import { servingThreads } from './gather.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { CommandNode, ThreadContext } from '../context.ts'
import type { Source, SourceBatch, Sources } from './source.ts'
import type { ThreadLocation } from './location.ts'

/** A streaming command or probe that can run in any thread. */
export interface StreamQuery<I, R> {
  readonly name: string
  run(local: ThreadContext, input: I, context: { readonly signal: AbortSignal }): AsyncIterable<R>
}

export interface SourceRequest<I, R> {
  readonly node: CommandNode
  readonly command: StreamQuery<I, R>
  readonly input: I
  readonly signal: AbortSignal
}

/** Opens one thread's stream. Main-thread faults are thrown immediately, worker faults during iteration. */
export function openSource<I, R>(
  request: SourceRequest<I, R>,
  location: ThreadLocation,
): AsyncIterable<SourceBatch<R>> {
  const { node, command, input, signal } = request
  const { coordinator } = node
  if (location.id === 0 || coordinator === undefined)
    return oneByOne(command.run(node, input, { signal }), location)
  // The remote thread runs the same command, so the records have type R.
  const remote = openRemote({ coordinator, thread: location.id, name: command.name, input }, signal)
  return placed(remote as AsyncIterable<Omit<SourceBatch<R>, keyof ThreadLocation>>, location)
}

export class ThreadSources<R> implements Sources<R> {
  readonly #opened = new Set<number>()
  readonly #node: CommandNode
  readonly #open: (location: ThreadLocation) => AsyncIterable<SourceBatch<R>>

  constructor(node: CommandNode, open: (location: ThreadLocation) => AsyncIterable<SourceBatch<R>>) {
    this.#node = node
    this.#open = open
  }

  get clock(): Clock {
    return this.#node.runtime.host.clock
  }

  fresh(): Source<R>[] {
    const { coordinator } = this.#node
    const locations = coordinator === undefined ? [] : servingThreads(coordinator)
    return locations.flatMap((location) => {
      if (this.#opened.has(location.id)) return []
      this.#opened.add(location.id)
      return [{ ...location, batches: untilLost(this.#open(location)) }]
    })
  }
}

async function* oneByOne<R>(
  records: AsyncIterable<R>,
  location: ThreadLocation,
): AsyncGenerator<SourceBatch<R>, void, void> {
  for await (const record of records) yield { ...location, records: [record], dropped: 0 }
}

async function* placed<R>(
  batches: AsyncIterable<Omit<SourceBatch<R>, keyof ThreadLocation>>,
  { slot, id }: ThreadLocation,
): AsyncGenerator<SourceBatch<R>, void, void> {
  for await (const { records, dropped } of batches) yield { slot, id, records, dropped }
}

/** Losing a thread ends only that thread's stream. */
async function* untilLost<R>(
  batches: AsyncIterable<SourceBatch<R>>,
): AsyncGenerator<SourceBatch<R>, void, void> {
  try {
    yield* batches
  } catch (error) {
    if (!Fault.is(error) || error.code !== 'thread-lost') throw error
  }
}
