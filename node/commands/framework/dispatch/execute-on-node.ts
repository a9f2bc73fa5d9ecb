// Routes a command to the right threads, or to the node that hosts its actor, and merges the results.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { entityKeyOf } from '../../../journal/walk.ts'
import { actorMoved } from './actor-lookup.ts'
import {
  homeMsMax,
  isUnknown,
  threadOf,
  unknownAnywhere,
  atCurrentHome,
  isMoving,
  lookUpAgainMs,
} from './actor-home.ts'
import { runRemote } from './command-client.ts'
import { askThread, gather, queryOf, servingThreads } from './gather.ts'
import { isNode } from '../../../../transports/link/id-translation.ts'
import { locatedAt } from './location.ts'
import { inMain } from './routing.ts'
import { readStored } from './stored-entity.ts'
import { unlessBlocked } from './blocked-thread.ts'
import type { StoredEntity } from './stored-entity.ts'
import type { CommandNode, CommandContext } from '../context.ts'
import type { Home } from '../../../../transports/link/record.ts'
import type { ThreadCoordinator } from '../../../hosting/thread-coordinator.ts'
import type { ThreadResult, ThreadLocation } from './location.ts'
import type { AtHome, InAll, InThread, Routing } from './routing.ts'
import type { Command } from '../define.ts'

export interface CommandRun<I, D> {
  readonly node: CommandNode
  readonly command: Command<I, D>
  readonly input: I
  readonly context: CommandContext
}

interface Execution<I, D> extends CommandRun<I, D> {
  readonly coordinator: ThreadCoordinator
}

/** Marks a partial result. */
export interface Incomplete {
  /** Slots of the threads that gave no answer in time; left out if all did. */
  readonly silent?: readonly number[]
  /** Nodes that gave no answer in time, or were lost meanwhile; left out if all did. */
  readonly silentNodes?: readonly string[]
  /** Nodes that refused, and why; left out if none did. */
  readonly refusedNodes?: readonly { readonly node: string; readonly code: string }[]
  /** Roots that a list lacks because their move did not end in time; left out if there are none. */
  readonly movingRoots?: readonly string[]
}

/**
 * Runs a command on this node or on the actor's node. All thread routing happens here.
 * @throws {Fault} the command's faults; `thread-lost` with an unknown outcome for a mutating command
 */
export function executeOnNode<I, D>(
  node: CommandNode,
  command: Command<I, D>,
  input: I,
  context: CommandContext,
): D | Promise<D> {
  const { coordinator } = node
  const where = (command.where?.(input) ?? inMain) as Routing<D>
  if (coordinator === undefined) {
    const run = (): D => queryOf<I, D>(command).run(node, input, context)
    const mayBeStored =
      where.in === 'home' &&
      where.stored !== undefined &&
      node.runtime.cellAt(where.path) === undefined &&
      node.entityManager.register.find(where.path) !== undefined
    return mayBeStored ? storedOr(node, where, run) : run()
  }
  const call = { node, coordinator, command, input, context }
  switch (where.in) {
    case 'main':
      return inMainThread(call)
    case 'home':
      return atHome(call, where)
    case 'thread':
      return inThread(call, where)
    case 'all':
      return inAll(call, where)
  }
}

async function storedOr<D>(node: CommandNode, where: AtHome<D>, run: () => D): Promise<D> {
  const former = where.former && (await Promise.try(run).catch(() => undefined))
  const entity = await readIfPossible(node, where.path, former)
  return (entity && where.stored?.(entity, node, former)) ?? run()
}

/** An entity that has failed to recover cannot be read either, and its last activation then explains more. */
function readIfPossible(node: CommandNode, path: string, former: unknown): Promise<StoredEntity | undefined> {
  const reading = readStored(node, path)
  return former === undefined ? reading : reading.catch(() => undefined)
}

/** Runs in the main thread of this node, or of the node that hosts the command's subject. */
function inMainThread<I, D>(call: Execution<I, D>): D | Promise<D> {
  const { node, command, input, context } = call
  const subject = node.cluster === undefined ? undefined : command.subject?.(input)
  if (subject === undefined) return queryOf<I, D>(command).run(node, input, context)
  return inMainOf(call, subject)
}

async function inMainOf<I, D>(call: Execution<I, D>, path: string): Promise<D> {
  const { node, command, input, context } = call
  return await atCurrentHome(node, { path }, context, (home) => {
    if (home === undefined || !isNode(home.thread))
      return queryOf<I, D | Promise<D>>(command).run(node, input, context)
    if (context.isRemote === true) throw actorMoved(path)
    return inNode(call, home.thread)
  })
}

async function atHome<I, D>(call: Execution<I, D>, where: AtHome<D>): Promise<D> {
  const { node, context } = call
  const { clock } = node.runtime.host
  const untilMs = clock.now() + homeMsMax
  // An entity always exists, so a miss means that its shard is moving, or that it has just passivated.
  const awaitsEntity = (): boolean =>
    where.wakes === true &&
    context.isRemote !== true &&
    clock.now() < untilMs &&
    entityKeyOf(where.path) !== undefined &&
    node.entityManager.register.find(where.path) !== undefined
  for (let triesLeft = 1; ; triesLeft--) {
    try {
      const found = await atCurrentHome(node, where, context, async (home) =>
        home === undefined ? undefined : { data: await askHome(call, where, home) },
      )
      if (found !== undefined) return found.data
    } catch (fault) {
      if (triesLeft > 0 && isSafeToRepeat(call, fault)) continue
      if (!isUnknown(fault) || isMoving(fault)) throw fault
    }
    if (!awaitsEntity()) break
    await pause(clock, lookUpAgainMs)
  }
  const parts = await queryFormerHosts(call, where)
  const former = parts.length > 0 ? where.former?.(parts) : undefined
  const entity = where.stored && (await readIfPossible(node, where.path, former))
  const other = (entity && where.stored?.(entity, node, former)) ?? former ?? where.otherwise?.(node)
  if (other !== undefined) return other
  throw await unknownAnywhere(node, where.path, context)
}

/** In a cluster, the result is tagged with its node. */
async function askHome<I, D>(call: Execution<I, D>, where: AtHome<D>, home: Home): Promise<D> {
  const { node, coordinator, context } = call
  if (isNode(home.thread)) {
    if (context.isRemote === true) throw actorMoved(where.path)
    if (where.fromUntrusted !== undefined && isUntrustedNode(node))
      return locatedAt(await where.fromUntrusted(node, context), nameOf(node, home.thread))
    return await inNode(call, home.thread)
  }
  const part = await askAbout(call, where, threadOf(coordinator, home))
  const data = where.placed?.(part) ?? part.data
  return node.cluster === undefined || context.isRemote === true ? data : locatedAt(data, node.name)
}

/** The remote node runs the same command, so the result has type D. */
async function inNode<I, D>(
  { node, coordinator, command, input, context }: Execution<I, D>,
  thread: number,
): Promise<D> {
  const name = nameOf(node, thread)
  // `yes` is for the caller's console.
  const { yes: _yes, ...forwarded } = input as { readonly yes?: boolean }
  const data = await runRemote({ coordinator, thread, name: command.name, input: forwarded }, context.signal)
  return locatedAt(data as D, name)
}

function nameOf({ cluster }: CommandNode, thread: number): string {
  return cluster?.facts.member(-thread)?.name ?? String(-thread)
}

function isUntrustedNode({ cluster }: CommandNode): boolean {
  const own = cluster?.facts.member(cluster.member)
  return own !== undefined && !isTrusted(own)
}

async function inThread<I, D>(call: Execution<I, D>, where: InThread<D>): Promise<D> {
  const { coordinator } = call
  if (where.id !== 0 && coordinator.workerPool.member(where.id) === undefined) throw where.gone()
  const location = { id: where.id, slot: coordinator.slotOf(where.id) }
  // `where` gives that thread the input that is meant for it.
  const part = await ask({ ...call, input: where.input as I }, location)
  return where.placed(part)
}

async function inAll<I, D>(call: Execution<I, D>, where: InAll<D>): Promise<D> {
  const { node, command, input, context } = call
  const { parts, silent } = await gather(node, queryOf<I, D>(command), { input, signal: context.signal })
  const merged = where.merge(parts)
  return silent.length === 0 ? merged : { ...merged, silent }
}

function ask<I, D>(
  { node, command, input, context }: Execution<I, D>,
  location: ThreadLocation,
): Promise<ThreadResult<D>> {
  return askThread(node, { location, question: queryOf<I, D>(command), input }, context.signal)
}

function askAbout<I, D>(
  call: Execution<I, D>,
  where: AtHome<D>,
  location: ThreadLocation,
): Promise<ThreadResult<D>> {
  const answer = ask(call, location)
  return where.reportsBlocked === true ? unlessBlocked(call.node, location, answer) : answer
}

/** Whether the actor's host was lost, and the command has no effect that a second run would repeat. */
function isSafeToRepeat<I, D>({ command }: Execution<I, D>, fault: unknown): boolean {
  const isLost = Fault.is(fault) && (fault.code === 'thread-lost' || fault.code === 'node-lost')
  return isLost && command.risk !== 'high'
}

/** Asks every thread for its record of a stopped actor. */
async function queryFormerHosts<I, D>(call: Execution<I, D>, where: AtHome<D>): Promise<ThreadResult<D>[]> {
  if (where.former === undefined) return []
  const answers = await Promise.all(
    servingThreads(call.coordinator).map((location) =>
      askAbout(call, where, location).catch(() => undefined),
    ),
  )
  return answers.filter((answer) => answer !== undefined)
}
