// drain: moves all roots off a node and excludes it from placement.
import { requireCluster } from '../../framework/require-cluster.ts'
import { planDrain } from '../../../../runtime/cluster/placement/drain-plan.ts'
import { drainNode } from '../../../cluster/moves/drain.ts'
import { flag, nodeName } from '../../framework/parameters.ts'
import { requireMember } from '../../framework/require-member.ts'
import { unlessAborted, within } from '../../../../runtime/time/timeout.ts'
import { defineCommand } from '../../framework/define.ts'
import { perNodeMatcher } from '../../../cluster/roots/per-node.ts'
import { awaitedNodes } from '../../../../runtime/cluster/state/replicas/held-placement.ts'
import { holdersOf } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { nextCopyOf, stoppedRootsOf } from '../../../../runtime/cluster/state/replicas/stopped-roots.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import type { KeepDrain } from '../../../../runtime/cluster/commands/command.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import type { Command } from '../../framework/define.ts'
import type { CommandContext, MainContext } from '../../framework/context.ts'
import type { Home } from '../../../../runtime/cluster/state/home.ts'
import type { MemberStatus } from '../../../../runtime/cluster/state/member.ts'

export interface DrainInput {
  readonly node: string
  readonly undo: boolean
  readonly noMove: boolean
  readonly dryRun: boolean
  readonly untilRestart: boolean
}

/** A root still on the node, with its planned target or the reason it could not move. */
export interface RemainingRoot {
  readonly path: string
  readonly to: string | null
  readonly fault: FaultRecord | null
}

export interface DrainResult {
  readonly node: string
  /** 0 for a node that is away. */
  readonly number: number
  readonly status: MemberStatus
  /** Roots that went to other nodes, and the longest pause among them. */
  readonly moved: number
  readonly pausedMsMax: number
  /** The number of remaining roots, and the first few. */
  readonly roots: number
  readonly staying: readonly RemainingRoot[]
  /** Shards that the node still owns or is handing off. */
  readonly shards: number
  /** Stopped roots that the node holds, and whose copies on other nodes are incomplete. Absent if there are none. */
  readonly stoppedRoots?: number
  /** The per-node actors whose records no other node has. Absent if there are none. */
  readonly uncopiedRoots?: readonly string[]
}

/** Maximum remaining roots listed. */
const stayingMax = 20

export const drain: Command<DrainInput, DrainResult> = defineCommand({
  name: 'drain',
  summary: 'Move all roots off a node and stop placing new ones on it.',
  details:
    'Named and unnamed roots move with their state; the per-node actors of apps stay and are not counted. Entities move with their shards. For a node that is away, it ends the wait for its return. ' +
    'Roots that cannot move keep running and are reported, and the exit code is 1. An interrupt skips the remaining moves. ' +
    'The drain lasts until --undo, also through a restart of the node. --undo makes the node accept roots again but does not move any back. ' +
    'The drain also lasts through a lost lease. A restarted node starts its apps and per-node actors, and ' +
    'takes no other work. --undo also works while the node is away. A new machine under the same name starts ' +
    'undrained, and so does a restarted node on PostgreSQL, which has new keys.',
  risk: 'high',
  role: 'operate',
  parameters: {
    node: nodeName('node name'),
    undo: flag('accept new roots again'),
    noMove: flag('leave existing roots on the node'),
    dryRun: flag('show where each root would go without changing anything'),
    untilRestart: flag('end the drain when the node next starts'),
  },
  examples: ['drain b', 'drain b --dry-run', 'drain b --undo'],
  view: async () => (await import('./drain.view.ts')).drain,
  run: runDrain,
})

export async function runDrain(
  { node: name, undo, noMove, dryRun, untilRestart }: DrainInput,
  { node, ...context }: MainContext,
): Promise<DrainResult> {
  const cluster = requireCluster(node, 'drain')
  const until = untilRestart ? 'restart' : 'undo'
  if (isAway(cluster.facts, name, undo)) {
    if (!dryRun) await (undo ? orderUndrain(cluster, name) : orderDrain(cluster, name, until))
    const status = undo ? 'up' : 'draining'
    return { node: name, number: 0, status, moved: 0, pausedMsMax: 0, roots: 0, staying: [], shards: 0 }
  }
  const { number } = requireMember(cluster.facts, name, 'drain')
  const isPerNode = perNodeMatcher(node.definitions)
  const isWanted = (home: Home): boolean => !isPerNode(home)
  const nothingMoved: DrainProgress = { moved: 0, pausedMsMax: 0, faults: new Map(), isWanted }
  if (dryRun) return await answerOf(cluster, name, nothingMoved)
  const order = undo ? orderUndrain(cluster, name) : orderDrain(cluster, name, until)
  await unlessAborted<unknown>(context.signal, order)
  if (undo || noMove) return await answerOf(cluster, name, nothingMoved)
  const report = progressReporter(cluster, number, context.progress)
  const away = await moveRootsOff(cluster, number, isWanted, { ...context, progress: report })
  const timeoutMs = Math.max(shardsMsMax, cluster.shardHandoff.taskWaitMs() ?? 0)
  await awaitShardHandoff(cluster, number, {
    clock: node.runtime.host.clock,
    signal: context.signal,
    timeoutMs,
    report,
  })
  await awaitCopies(
    node.runtime.host.clock,
    context.signal,
    shardsMsMax,
    () => uncopiedStoppedRoots(cluster.facts, name) === 0,
  )
  const answer = await answerOf(cluster, name, away)
  const uncopiedRoots = [...cluster.facts.homesOf(number)]
    .filter((home) => isPerNode(home) && holdersOf(cluster.facts.replicas(home.top)).join() === name)
    .map(({ top }) => top)
  return uncopiedRoots.length === 0 ? answer : { ...answer, uncopiedRoots }
}

/** Whether the node is no member, and the command still applies: the cluster waits for it, or has kept its drain. */
function isAway(facts: ClusterFacts, name: string, undo: boolean): boolean {
  if (facts.memberByName(name) !== undefined) return false
  if (undo) return [...facts.keptDrains()].some(({ node, until }) => node === name && until !== 'never')
  return awaitedNodes(facts.heldPlacement, facts.members()).includes(name)
}

/** Also ends the wait for a node that is away. */
export async function orderDrain(cluster: Cluster, node: string, until: KeepDrain['until']): Promise<void> {
  await cluster.councilClient.proposals.order({ type: 'keep-drain', node, until })
}

async function orderUndrain({ councilClient }: Cluster, node: string): Promise<void> {
  await councilClient.proposals.order({ type: 'undrain', node })
}

/** A check visits every replica set, so it runs only a few times a second. */
const copiesPollMs = 200

export async function awaitCopies(
  clock: Clock,
  signal: AbortSignal,
  timeoutMs: number,
  isDone: () => boolean,
): Promise<void> {
  const untilMs = clock.now() + timeoutMs
  while (!isDone() && !signal.aborted && clock.now() < untilMs) await pause(clock, copiesPollMs)
}

function uncopiedStoppedRoots(facts: ClusterFacts, node: string): number {
  const isUncopied = (key: string): boolean =>
    holdersOf(facts.replicas(key)).includes(node) && nextCopyOf(facts, key) !== undefined
  return stoppedRootsOf(facts).filter(isUncopied).toArray().length
}

/** How long `drain` waits for shards with running work, unless the stop timeout is longer. */
const shardsMsMax = 10_000

/** Returns a function that adds the member's shards to the counts of its roots, or to the last such counts. */
function progressReporter(
  { facts }: Cluster,
  number: number,
  progress: CommandContext['progress'],
): (moved?: number, all?: number) => void {
  const shards = shardsOn(facts, number)
  const roots = { moved: 0, all: 0 }
  return (moved = roots.moved, all = roots.all) => {
    Object.assign(roots, { moved, all })
    if (all + shards > 0) progress?.(moved + Math.max(0, shards - shardsOn(facts, number)), all + shards)
  }
}

function shardsOn(facts: ClusterFacts, number: number): number {
  return facts.shards().filter(({ owner, from }) => (from === 0 ? owner : from) === number).length
}

interface HandoffWait {
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly timeoutMs: number
  report(this: void): void
}

/** Waits until the member has no pending shard handoffs. */
async function awaitShardHandoff(
  { facts, councilClient }: Cluster,
  number: number,
  { clock, signal, timeoutMs, report }: HandoffWait,
): Promise<void> {
  const gone = Promise.withResolvers<void>()
  const look = (): void => {
    report()
    if (
      facts
        .shards()
        .every(({ from, owner, target }) => from !== number && (owner !== number || target === undefined))
    )
      gone.resolve()
  }
  const unwatch = councilClient.directory.watch(look, look)
  try {
    look()
    await within(clock, { ms: timeoutMs, signal }, gone.promise)
  } finally {
    unwatch()
  }
}

interface DrainProgress {
  readonly moved: number
  readonly pausedMsMax: number
  readonly faults: ReadonlyMap<string, FaultRecord>
  /** Selects the named roots that have to leave. */
  readonly isWanted: (home: Home) => boolean
}

async function moveRootsOff(
  cluster: Cluster,
  number: number,
  isWanted: DrainProgress['isWanted'],
  { signal, progress }: CommandContext,
): Promise<DrainProgress> {
  const nameless = await cluster.moves.nameless(number)
  const all = [...cluster.facts.homesOf(number)].filter(isWanted).length + nameless.length
  const faults = new Map<string, FaultRecord>()
  let moved = 0
  let pausedMsMax = 0
  for await (const { path, moved: move, fault } of drainNode(cluster, number, {
    signal,
    nameless,
    isWanted,
  })) {
    if (move === undefined) faults.set(path, fault.toJSON())
    else {
      moved++
      pausedMsMax = Math.max(pausedMsMax, move.pausedMs)
    }
    progress?.(moved + faults.size, all)
  }
  return { moved, pausedMsMax: Math.round(pausedMsMax * 1_000) / 1_000, faults, isWanted }
}

async function answerOf(
  { facts, moves }: Cluster,
  node: string,
  { moved, pausedMsMax, faults, isWanted }: DrainProgress,
): Promise<DrainResult> {
  const { number, status } = requireMember(facts, node, 'drain')
  const nameless = await moves.nameless(number)
  // If this node does not run an app, only the refusal identifies its per-node actors.
  const remaining = planDrain(facts, number, { nameless, isWanted }).filter(
    ({ top }) => faults.get(top)?.details?.['isPerNode'] !== true,
  )
  const stoppedRoots = uncopiedStoppedRoots(facts, node)
  const staying = remaining
    .slice(0, stayingMax)
    .map(({ top: rootPath, to = null }) => ({ path: rootPath, to, fault: faults.get(rootPath) ?? null }))
  return {
    node,
    number,
    status,
    moved,
    pausedMsMax,
    roots: remaining.length,
    staying,
    shards: shardsOn(facts, number),
    ...(stoppedRoots > 0 && { stoppedRoots }),
  }
}
