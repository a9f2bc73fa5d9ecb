// Opens a command's stream in every thread or on several nodes, including those that start or join later.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { openRemote } from './command-client.ts'
import { servingThreads } from './gather.ts'
import { locatedAt } from './location.ts'
import type { CommandNode, ThreadContext } from '../context.ts'
import type { Source, SourceBatch, Sources } from './source.ts'
import type { ThreadLocation } from './location.ts'
import type { TargetNodes } from './fan-out.ts'
import type { FaultCode } from '../../../../runtime/faults/fault.ts'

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

/** Opens the stream of one thread or node. Main-thread faults are thrown immediately, worker faults during iteration. */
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

export function threadSources<I, R>(request: SourceRequest<I, R>): Sources<R> {
  const { coordinator, runtime } = request.node
  const isNew = newIdFilter()
  return {
    clock: runtime.host.clock,
    fresh: () =>
      (coordinator === undefined ? [] : servingThreads(coordinator)).flatMap((location) =>
        isNew(location.id)
          ? [{ ...location, batches: untilFault(openSource(request, location), 'thread-lost') }]
          : [],
      ),
  }
}

/** The local source has id 0; a remote source has its negated member number. */
export function nodeSources<I, R>(request: SourceRequest<I, R>, targets: () => TargetNodes): Sources<R> {
  const { node } = request
  const isNew = newIdFilter()
  function open(id: number, name: string, endsAtFault: boolean): Source<R>[] {
    if (!isNew(id)) return []
    const batches = located(openSource(request, { slot: 0, id }), name)
    return [{ slot: 0, id, batches: endsAtFault ? untilFault(batches) : batches }]
  }
  return {
    clock: node.runtime.host.clock,
    fresh() {
      const { isOwn, members, isNamed } = targets()
      const own = isOwn ? open(0, node.name, false) : []
      return [...own, ...members.flatMap(({ number, name }) => open(-number, name, !isNamed))]
    },
  }
}

/** Accepts each id only the first time. */
function newIdFilter(): (id: number) => boolean {
  const seen = new Set<number>()
  return (id) => !seen.has(id) && Boolean(seen.add(id))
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

async function* located<R>(
  batches: AsyncIterable<SourceBatch<R>>,
  node: string,
): AsyncGenerator<SourceBatch<R>> {
  for await (const batch of batches)
    yield { ...batch, records: batch.records.map((record) => locatedAt(record, node)) }
}

/** Lets a fault end only this source. @param code without it, any fault does */
async function* untilFault<T>(batches: AsyncIterable<T>, code?: FaultCode): AsyncGenerator<T> {
  try {
    yield* batches
  } catch (error) {
    if (!Fault.is(error) || (code !== undefined && error.code !== code)) throw error
  }
}
