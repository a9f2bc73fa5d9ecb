// Routes a streaming command to threads and nodes and merges their records.
import { actorUnknown } from './actor-lookup.ts'
import { invariant } from '../../../runtime/invariant.ts'
import { isNode } from '../../../transports/link/id-translation.ts'
import { isUnknown, settledHome, threadOf, unknownAnywhere } from './actor-home.ts'
import { locatedAt } from './location.ts'
import { targetNodes } from './fan-out.ts'
import { NodeSources } from './node-sources.ts'
import { openRemote } from './command-client.ts'
import { openSource, ThreadSources } from './thread-sources.ts'
import type { TargetNodes } from './fan-out.ts'
import type { Node } from '../../node.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { ThreadCoordinator } from '../../threads/thread-coordinator.ts'
import type { SourceRequest } from './thread-sources.ts'
import type { SourceBatch } from './source.ts'
import type { StreamingAdminCommand, CommandContext } from '../command.ts'
import type { AtHome } from './routing.ts'

/**
 * Starts the command on its target nodes immediately. The caller must iterate the result.
 * @throws {Fault} immediately or during iteration: the command's faults, `thread-lost` `node-lost`
 */
export function executeStream<I, R>(
  node: Node,
  verb: StreamingAdminCommand<I, R>,
  input: I,
  context: CommandContext,
): AsyncIterable<R> {
  const { across } = verb
  const ask = (): TargetNodes | undefined =>
    across === undefined || context.isFar === true
      ? undefined
      : targetNodes(node, verb.name, { input, unasked: across.unasked(input) })
  const first = ask()
  if (across === undefined || first === undefined) return executeStreamOnNode(node, verb, input, context)
  const { fleet, runtime, name } = node
  invariant(fleet !== undefined, 'A cluster node must have a thread coordinator')
  const cancellation = new AbortController()
  const signal = AbortSignal.any([context.signal, cancellation.signal])
  const sources = new NodeSources<R>({
    name,
    clock: runtime.host.clock,
    // Resolve a named node only once, so that polling does not throw after it leaves.
    asked: () => (first.isNamed ? first : (ask() ?? first)),
    own: () => executeStreamOnNode(node, verb, input, { ...context, signal, isFar: true }),
    far: ({ number }) => openRemote({ fleet, thread: -number, name: verb.name, input }, signal),
  })
  return abortOnReturn(across.merge(sources, input), cancellation)
}

/** Starts the command on this node, or on the node that hosts its actor. */
export function executeStreamOnNode<I, R>(
  node: Node,
  verb: StreamingAdminCommand<I, R>,
  input: I,
  context: CommandContext,
): AsyncIterable<R> {
  const { fleet } = node
  const where = fleet === undefined ? undefined : verb.where(input)
  if (fleet === undefined || where === undefined) return verb.run(node, input, context)
  if (where.in === 'main') {
    const subject = node.cluster === undefined || context.isFar === true ? undefined : verb.subject?.(input)
    if (subject === undefined) return verb.run(node, input, context)
    return inMainOf({ node, verb, input, context }, subject)
  }
  const cancellation = new AbortController()
  const signal = AbortSignal.any([context.signal, cancellation.signal])
  const request = { node, verb, input, signal, isFar: context.isFar === true }
  const records =
    where.in === 'all'
      ? where.merge(new ThreadSources(node, (location) => openSource(request, location)))
      : streamAtHome(request, { fleet, where })
  return abortOnReturn(records, cancellation)
}

interface MainRequest<I, R> {
  readonly node: Node
  readonly verb: StreamingAdminCommand<I, R>
  readonly input: I
  readonly context: CommandContext
}

/** Runs in the main thread of the node that hosts the actor. */
async function* inMainOf<I, R>(
  { node, verb, input, context }: MainRequest<I, R>,
  path: string,
): AsyncGenerator<R, void, void> {
  const { fleet, cluster } = node
  const home = await settledHome(node, { path }, context)
  if (home === undefined || fleet === undefined || !isNode(home.thread)) {
    yield* verb.run(node, input, context)
    return
  }
  const name = cluster?.facts.member(-home.thread)?.name ?? ''
  const batches = openRemote({ fleet, thread: home.thread, name: verb.name, input }, context.signal)
  // The remote node runs the same command, so the records have type R.
  for await (const { records } of batches)
    for (const record of records as readonly R[]) yield locatedAt(record, name)
}

/** Cancels remote streams when the consumer stops, since they may be idle indefinitely. */
async function* abortOnReturn<R>(
  records: AsyncIterable<R>,
  cancellation: AbortController,
): AsyncGenerator<R, void, void> {
  try {
    yield* records
  } finally {
    cancellation.abort()
  }
}

interface StreamHome<R> {
  readonly fleet: ThreadCoordinator
  readonly where: Pick<AtHome<R>, 'path' | 'placed'>
}

interface HomeRequest<I, R> extends SourceRequest<I, R> {
  /** The request came from another node. */
  readonly isFar: boolean
}

function streamAtHome<I, R>(request: HomeRequest<I, R>, at: StreamHome<R>): AsyncIterable<R> {
  const opened = openAtHome(request, at)
  opened.catch(() => undefined)
  return followHome(request, at, opened)
}

/** Reopens the stream at the new home when the actor moves. */
async function* followHome<I, R>(
  request: HomeRequest<I, R>,
  at: StreamHome<R>,
  first: Promise<HomeStream<R> | undefined>,
): AsyncGenerator<R, void, void> {
  let epoch = -1
  for (let opened = await first; opened !== undefined && opened.home.epoch !== epoch;) {
    epoch = opened.home.epoch
    try {
      yield* recordsOf(request, at, opened)
      return
    } catch (fault) {
      if (!isUnknown(fault)) throw fault
    }
    opened = await openAtHome(request, at)
  }
  throw await unknownAnywhere(request.node, at.where.path, request)
}

async function* recordsOf<I, R>(
  { node: { cluster, name }, isFar }: HomeRequest<I, R>,
  { where: { placed } }: StreamHome<R>,
  { batches, home }: HomeStream<R>,
): AsyncGenerator<R, void, void> {
  const other = isNode(home.thread) ? cluster?.facts.member(-home.thread)?.name : undefined
  for await (const { records, ...location } of batches)
    for (const data of records) {
      const record = other === undefined ? (placed?.({ ...location, data }) ?? data) : data
      yield cluster === undefined || isFar ? record : locatedAt(record, other ?? name)
    }
}

interface HomeStream<R> {
  readonly home: Home
  readonly batches: AsyncIterable<SourceBatch<R>>
}

async function openAtHome<I, R>(
  request: HomeRequest<I, R>,
  { fleet, where }: StreamHome<R>,
): Promise<HomeStream<R> | undefined> {
  const home = await settledHome(request.node, where, request)
  if (home === undefined) return undefined
  // The actor has moved; the calling node retries the lookup.
  if (isNode(home.thread) && request.isFar) throw actorUnknown(request.node, where.path)
  return { home, batches: openSource(request, threadOf(fleet, home)) }
}
