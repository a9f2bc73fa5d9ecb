// Routes a streaming command to threads and nodes and merges their records.
import { actorUnknown, actorMoved } from './actor-lookup.ts'
import { isNode } from '../../../../transports/link/id-translation.ts'
import { isUnknown, settledHome, threadOf, unknownAnywhere, atCurrentHome } from './actor-home.ts'
import { locatedAt } from './location.ts'
import { targetNodes } from './fan-out.ts'
import { openRemote } from './command-client.ts'
import { nodeSources, openSource, threadSources } from './open-sources.ts'
import { inMain } from './routing.ts'
import { queryOf } from './gather.ts'
import type { StreamFanOut, TargetNodes } from './fan-out.ts'
import type { CommandNode, CommandContext } from '../context.ts'
import type { Home } from '../../../../transports/link/record.ts'
import type { ThreadCoordinator } from '../../../hosting/thread-coordinator.ts'
import type { SourceRequest } from './open-sources.ts'
import type { SourceBatch } from './source.ts'
import type { Command } from '../define.ts'
import type { StreamAtHome, StreamRouting } from './routing.ts'
import type { CommandRun } from './execute-on-node.ts'

/**
 * Starts the command on its target nodes immediately. The caller must iterate the result.
 * @throws {Fault} immediately or during iteration: the command's faults, `thread-lost` `node-lost`
 */
export function executeStream<I, R>(
  node: CommandNode,
  command: Command<I, R>,
  input: I,
  context: CommandContext,
): AsyncIterable<R> {
  const across = command.across as StreamFanOut<I, R> | undefined
  const ask = (): TargetNodes | undefined =>
    across === undefined || context.isRemote === true
      ? undefined
      : targetNodes(node, command.name, { input, unasked: across.unasked(input) })
  const first = ask()
  if (across === undefined || first === undefined) return executeStreamOnNode(node, command, input, context)
  const cancellation = new AbortController()
  const signal = AbortSignal.any([context.signal, cancellation.signal])
  const run = (): AsyncIterable<R> =>
    executeStreamOnNode(node, command, input, { ...context, signal, isRemote: true })
  const request = { node, command: { name: command.name, run }, input, signal }
  // Resolve a named node only once, so that polling does not throw after it leaves.
  const sources = nodeSources(request, () => (first.isNamed ? first : (ask() ?? first)))
  return abortOnReturn(across.merge(sources, input), cancellation)
}

/** Starts the command on this node, or on the node that hosts its actor. */
export function executeStreamOnNode<I, R>(
  node: CommandNode,
  command: Command<I, R>,
  input: I,
  context: CommandContext,
): AsyncIterable<R> {
  const { coordinator } = node
  const query = queryOf<I, AsyncIterable<R>>(command)
  const where = (command.where?.(input) ?? inMain) as StreamRouting<R>
  if (coordinator === undefined) return query.run(node, input, context)
  if (where.in === 'main') {
    const subject = node.cluster === undefined ? undefined : command.subject?.(input)
    if (subject === undefined) return query.run(node, input, context)
    return inMainOf({ node, command, input, context }, subject)
  }
  const cancellation = new AbortController()
  const signal = AbortSignal.any([context.signal, cancellation.signal])
  const request = { node, command: query, input, signal, isRemote: context.isRemote === true }
  const records =
    where.in === 'all' ? where.merge(threadSources(request)) : streamAtHome(request, { coordinator, where })
  return abortOnReturn(records, cancellation)
}

/** Runs in the main thread of the node that hosts the actor. Until the first record, a move leads to another attempt. */
async function* inMainOf<I, R>(run: CommandRun<I, R>, path: string): AsyncGenerator<R, void, void> {
  const { first, rest } = await atCurrentHome(run.node, { path }, run.context, async (home) => {
    const records = inMainAt(run, path, home)
    return { first: await records.next(), rest: records }
  })
  try {
    if (first.done === true) return
    yield first.value
    yield* rest
  } finally {
    await rest.return()
  }
}

async function* inMainAt<I, R>(
  { node, command, input, context }: CommandRun<I, R>,
  path: string,
  home: Home | undefined,
): AsyncGenerator<R, void, void> {
  const { coordinator, cluster } = node
  if (home === undefined || coordinator === undefined || !isNode(home.thread)) {
    yield* queryOf<I, AsyncIterable<R>>(command).run(node, input, context)
    return
  }
  if (context.isRemote === true) throw actorMoved(path)
  const name = cluster?.facts.member(-home.thread)?.name ?? ''
  const batches = openRemote({ coordinator, thread: home.thread, name: command.name, input }, context.signal)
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
  readonly coordinator: ThreadCoordinator
  readonly where: StreamAtHome<R>
}

interface HomeRequest<I, R> extends SourceRequest<I, R> {
  /** The request came from another node. */
  readonly isRemote: boolean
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
  { node: { cluster, name }, isRemote }: HomeRequest<I, R>,
  { where: { placed } }: StreamHome<R>,
  { batches, home }: HomeStream<R>,
): AsyncGenerator<R, void, void> {
  const other = isNode(home.thread) ? cluster?.facts.member(-home.thread)?.name : undefined
  for await (const { records, ...location } of batches)
    for (const data of records) {
      const record = other === undefined ? (placed?.({ ...location, data }) ?? data) : data
      yield cluster === undefined || isRemote ? record : locatedAt(record, other ?? name)
    }
}

interface HomeStream<R> {
  readonly home: Home
  readonly batches: AsyncIterable<SourceBatch<R>>
}

async function openAtHome<I, R>(
  request: HomeRequest<I, R>,
  { coordinator, where }: StreamHome<R>,
): Promise<HomeStream<R> | undefined> {
  const home = await settledHome(request.node, where, request)
  if (home === undefined) return undefined
  // The actor has moved; the calling node retries the lookup.
  if (isNode(home.thread) && request.isRemote) throw actorUnknown(request.node, where.path)
  return { home, batches: openSource(request, threadOf(coordinator, home)) }
}
