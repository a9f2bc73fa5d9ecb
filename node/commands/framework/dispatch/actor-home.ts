// Resolves the thread or node that hosts an actor.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { actorUnknown } from './actor-lookup.ts'
import { gather } from './gather.ts'
import { paths } from './paths.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { expired, unlessAborted, within } from '../../../../runtime/time/timeout.ts'
import { deadLetterFault } from '../../../../runtime/messaging/router.ts'
import { isNode } from '../../../../transports/link/id-translation.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import type { DeadReason } from '../../../../runtime/messaging/dead-letters.ts'
import type { CommandNode, CommandContext } from '../context.ts'
import type { Home } from '../../../../transports/link/record.ts'
import type { ThreadCoordinator } from '../../../hosting/thread-coordinator.ts'
import type { ThreadLocation } from './location.ts'

/** Maximum suggestion candidates per thread. */
const comparedMax = 1_000
/** Timeout for collecting suggestions from other threads. */
const nearMsMax = 250
/** How long a command waits for a root with no assigned node. */
export const homeMsMax = 5_000
export const lookUpAgainMs = 50
/** A command gives up on an actor that has left this many homes before the command arrived. */
const homesTried = 200
/** Maximum cluster roots scanned for a suggestion. */
const homesLookedMax = 10_000

/**
 * Resolves a path's home once its root has settled; undefined if no root matches.
 * @throws {Fault} an activation fault, if `wakes` is set
 */
export async function homeOf(
  { directory }: ThreadCoordinator,
  { path, wakes }: { readonly path: string; readonly wakes?: true },
  { signal }: CommandContext,
): Promise<Home | undefined> {
  const answer = new Promise<Home | DeadReason | undefined>((resolve) => {
    if (wakes === true) directory.awaken(path, 0, resolve)
    else directory.resolve(path, resolve)
  })
  const found = await unlessAborted(signal, answer)
  if (typeof found === 'string') throw deadLetterFault({ to: { path }, name: 'the message' }, found)
  return found
}

/**
 * Like `homeOf`, with a timeout in a cluster: a root may wait indefinitely for its lost node.
 * @throws {Fault} `home-unsettled` and those of `homeOf`
 */
export async function settledHome(
  { coordinator, cluster, runtime }: CommandNode,
  where: { readonly path: string; readonly wakes?: true },
  { signal }: Pick<CommandContext, 'signal'>,
): Promise<Home | undefined> {
  if (coordinator === undefined) return undefined
  const home = homeOf(coordinator, where, { signal })
  if (cluster === undefined) return await home
  do {
    const found = await within(runtime.host.clock, { ms: homeMsMax, signal }, home)
    if (found !== expired) return found
    // A move has its own deadlines, and a large state can take longer than this one.
  } while (coordinator.directory.homes.under(where.path)?.state === 'moving')
  const { node = '', onLoss = 'rehome' } = cluster.facts.under(where.path) ?? {}
  const shown = escapeText(where.path, 120)
  throw new Fault(
    'home-unsettled',
    `Cannot reach "${shown}": no node has hosted it for ${homeMsMax} ms${node === '' ? '' : ` (last node "${node}", on node loss: ${onLoss})`}`,
    { hint: 'Run "homes" to see which node it is waiting for, and "nodes" to list the members.' },
  )
}

/**
 * Runs a request at an actor's home, and again at each later home if a move has made it miss the actor.
 * @param run gets undefined if no root matches the path
 * @throws {Fault} those of `settledHome` and of `run`
 */
export async function atCurrentHome<D>(
  node: CommandNode,
  where: { readonly path: string; readonly wakes?: true },
  context: CommandContext,
  run: (home: Home | undefined) => D | Promise<D>,
): Promise<D> {
  let home = await settledHome(node, where, context)
  for (let tries = 1; ; tries++) {
    try {
      return await run(home)
    } catch (fault) {
      if (!isUnknown(fault) || home === undefined || tries === homesTried) throw fault
      // The node that has sent the request looks for the next node itself.
      if (context.isRemote === true && isNode(home.thread)) throw fault
      if (isNode(home.thread)) await readCouncilLog(node)
      const next = await settledHome(node, where, context)
      if (next?.thread === home.thread && next.epoch === home.epoch) {
        if (!isMoving(fault)) throw fault
        await pause(node.runtime.host.clock, lookUpAgainMs)
      }
      home = next
    }
  }
}

function readCouncilLog({ cluster }: CommandNode): Promise<unknown> | undefined {
  return cluster && new Promise((resolve) => cluster.councilClient.applied.catchUp(resolve))
}

export function isMoving(fault: unknown): boolean {
  return Fault.is(fault) && fault.code === 'actor-unknown' && fault.details?.['isMoving'] === true
}

export function threadOf(coordinator: ThreadCoordinator, { thread }: Home): ThreadLocation {
  const location = { slot: coordinator.slotOf(thread), id: thread }
  return coordinator.workerPool.serving.length === 0 ? { ...location, isOnly: true } : location
}

/** Whether a command has missed its actor, so that it has had no effect. */
export function isUnknown(fault: unknown): boolean {
  return Fault.is(fault) && fault.code === 'actor-unknown' && fault.details?.['isReply'] !== true
}

/** A handler can refuse with the same code, and must not be asked again. */
export function throwAsReply(fault: unknown): never {
  if (!Fault.is(fault) || fault.code !== 'actor-unknown') throw fault
  throw Fault.from({ ...fault.toJSON(), details: { ...fault.details, isReply: true } })
}

/** Builds `actor-unknown` with a suggestion drawn from all threads and the cluster's named roots. */
export async function unknownAnywhere(
  node: CommandNode,
  path: string,
  { signal }: Pick<CommandContext, 'signal'>,
): Promise<Fault> {
  const named = namesLike(node, path.slice(0, 1))
  for (const start of [path.slice(0, 1), '']) {
    const input = { start, limit: comparedMax }
    const { parts } = await gather(node, paths, { input, signal, ms: nearMsMax })
    const near = actorUnknown(node, path, [...named, ...parts.flatMap(({ data }) => data)])
    if (near.hint.startsWith('Did') || start === '') return near
  }
  return actorUnknown(node, path, named)
}

function namesLike({ cluster }: CommandNode, start: string): string[] {
  const found: string[] = []
  let scanned = 0
  for (const { top: rootPath } of cluster?.facts.homes() ?? []) {
    if (rootPath.startsWith(start)) found.push(rootPath)
    if (++scanned >= homesLookedMax || found.length >= comparedMax) break
  }
  return found
}
