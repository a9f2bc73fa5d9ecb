// Resolves the thread or node that hosts an actor.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { actorUnknown } from './actor-lookup.ts'
import { gather } from './gather.ts'
import { paths } from './paths.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { expired, unlessAborted, within } from '../../../../runtime/time/timeout.ts'
import { deadLetterFault } from '../../../../runtime/messaging/router.ts'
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
  const found = await within(runtime.host.clock, { ms: homeMsMax, signal }, home)
  if (found !== expired) return found
  const { node = '', onLoss = 'rehome' } = cluster.facts.under(where.path) ?? {}
  const shown = escapeText(where.path, 120)
  throw new Fault(
    'home-unsettled',
    `Cannot reach "${shown}": no node has hosted it for ${homeMsMax} ms${node === '' ? '' : ` (last node "${node}", on node loss: ${onLoss})`}`,
    { hint: 'Run "homes" to see which node it is waiting for, and "nodes" to list the members.' },
  )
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
