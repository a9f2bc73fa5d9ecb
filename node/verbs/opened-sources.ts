// Opens a command's stream in every thread, including threads that start later.
import { Fault } from '../../runtime/fault.ts'
import { openFar } from './far-verb.ts'
import { spotsOf } from './gather.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { Node } from '../node.ts'
import type { Ground } from './ground.ts'
import type { Source, SourceBatch, Sources } from './source.ts'
import type { Spot } from './spot.ts'

/** A streaming command or probe that can run in any thread. */
export interface StreamQuestion<I, R> {
  readonly name: string
  run(ground: Ground, input: I, context: { readonly signal: AbortSignal }): AsyncIterable<R>
}

export interface SourceRequest<I, R> {
  readonly node: Node
  readonly verb: StreamQuestion<I, R>
  readonly input: I
  readonly signal: AbortSignal
}

/** Opens one thread's stream. Main-thread faults are thrown immediately, worker faults during iteration. */
export function openSource<I, R>(request: SourceRequest<I, R>, spot: Spot): AsyncIterable<SourceBatch<R>> {
  const { node, verb, input, signal } = request
  const { fleet } = node
  if (spot.id === 0 || fleet === undefined) return oneByOne(verb.run(node, input, { signal }), spot)
  // The remote thread runs the same command, so the records have type R.
  const far = openFar({ fleet, thread: spot.id, name: verb.name, input }, signal)
  return placed(far as AsyncIterable<Omit<SourceBatch<R>, keyof Spot>>, spot)
}

export class OpenedSources<R> implements Sources<R> {
  readonly #opened = new Set<number>()
  readonly #node: Node
  readonly #open: (spot: Spot) => AsyncIterable<SourceBatch<R>>

  constructor(node: Node, open: (spot: Spot) => AsyncIterable<SourceBatch<R>>) {
    this.#node = node
    this.#open = open
  }

  get clock(): Clock {
    return this.#node.runtime.host.clock
  }

  fresh(): Source<R>[] {
    const { fleet } = this.#node
    const spots = fleet === undefined ? [] : spotsOf(fleet)
    return spots.flatMap((spot) => {
      if (this.#opened.has(spot.id)) return []
      this.#opened.add(spot.id)
      return [{ ...spot, batches: untilLost(this.#open(spot)) }]
    })
  }
}

async function* oneByOne<R>(
  records: AsyncIterable<R>,
  spot: Spot,
): AsyncGenerator<SourceBatch<R>, void, void> {
  for await (const record of records) yield { ...spot, records: [record], dropped: 0 }
}

async function* placed<R>(
  batches: AsyncIterable<Omit<SourceBatch<R>, keyof Spot>>,
  { slot, id }: Spot,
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
