// Drains a node for shutdown or maintenance by moving its actors to other nodes under live traffic.
import { planDrain } from '../../../runtime/cluster/placement/drain-plan.ts'
import { entityNameIn } from '../../../runtime/cluster/state/entity-setting.ts'
import { Fault } from '../../../runtime/fault.ts'
import { isOpen } from '../../../runtime/cluster/state/member.ts'
import { within } from '../../../runtime/scheduling/timeout.ts'
import { pause } from '../../../runtime/scheduling/pause.ts'
import { inSyncMembers } from '../../../runtime/cluster/state/replica-set.ts'
import type { Mirrors } from '../../mirrors/mirrors.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { DrainPlanOptions } from '../../../runtime/cluster/placement/drain-plan.ts'
import type { MoveAllOptions, MoveEnd, NodeMoves, MoveTarget } from './moves.ts'
import type { OnLoss } from '../../../runtime/cluster/state/home.ts'
import type { PeerConnection } from '../peers/peer-connection.ts'

/** Drain timeout at shutdown. Remaining roots follow their node-loss policy. */
export const shutdownDrainMsMax = 4_000
/** Upper bound on the drain timeout, which is extended while records are being copied. */
export const shutdownCopyMsMax = 25_000
/** How long to wait without reachable peers or a lease; long enough for a reconnect or an election. */
export const shutdownDrainStuckMsMax = 500

/** The same for a stop with a deadline, which can afford to wait for a failover. */
const timedStuckMs = 5_000

/** Attempts for rejected moves: a root may have just arrived, or its target may be shutting down too. */
export const shutdownDrainTriesMax = 3
const retryMs = 50

/** Minimum time to stay after the last move, for senders with stale routes. */
const lingerMs = 100
const informMs = 1_000
/** Poll interval for the lease, shard handoffs and pending replies. */
const pollEveryMs = 10

/** The subset of `Cluster` that draining needs. */
export interface DrainContext {
  readonly facts: ClusterFacts
  readonly member: number
  readonly mayAct: boolean
  readonly moves: Pick<NodeMoves, 'moveAll' | 'nameless'>
  readonly mirrors: Pick<Mirrors, 'sets'> | undefined
  warn(message: string): void
  call(member: number, method: string, input: unknown): Promise<unknown>
  drain(number: number): Promise<void>
  talk(member: number): Pick<PeerConnection, 'line'> | undefined
}

interface Bounds {
  readonly owes: () => boolean
  readonly signal: AbortSignal
  readonly untilMs: number | undefined
}

/**
 * Moves a node's roots to other nodes concurrently. If a target lacks a descendant's definition, retries on a node
 * that has it.
 * @param options selects the roots; default all named roots
 * @returns results in completion order; `definition-unhosted` for a root that no node can host
 */
export async function* drainNode(
  { facts, moves }: Pick<DrainContext, 'facts' | 'moves'>,
  from: number,
  options: MoveAllOptions & DrainPlanOptions = {},
): AsyncGenerator<MoveEnd, void, undefined> {
  const needs = new Map<string, readonly string[]>()
  let leaving = planDrain(facts, from, options)
  while (leaving.length > 0) {
    const targets = new Map<string, string>()
    for (const { top: rootPath, definition, to } of leaving) {
      if (to === undefined)
        yield {
          path: rootPath,
          fault: noHostFault(rootPath, [definition, ...(needs.get(rootPath) ?? [])].join(' and ')),
        }
      else targets.set(rootPath, to)
    }
    const refused = new Set<string>()
    const target = (path: string): MoveTarget => ({ node: targets.get(path) ?? '' })
    for await (const end of moves.moveAll(targets.keys(), target, options)) {
      const known = needs.get(end.path) ?? []
      const missing = missingDefinition(end.fault)
      // Terminates because each retry adds a required definition.
      if (missing === undefined || known.includes(missing)) yield end
      else {
        needs.set(end.path, [...known, missing])
        refused.add(end.path)
      }
    }
    leaving = planDrain(facts, from, { ...options, needs }).filter(({ top }) => refused.has(top))
  }
}

/** The missing definition that caused a rejection, if any. */
function missingDefinition(fault: Fault | undefined): string | undefined {
  const { definition } = Object(fault?.details) as { readonly definition?: unknown }
  return fault?.code === 'definition-unhosted' && typeof definition === 'string' ? definition : undefined
}

/**
 * Drains this node before shutdown: moves roots with their state (except `wait` and `stop` roots), hands off shards
 * and waits for pending replies. Never throws. Returns within the timeout, or immediately if there is no target.
 * @param untilMs replaces the fixed timeouts
 * @param owes whether replies still have to pass through this node
 */
export async function drainBeforeShutdown(
  cluster: DrainContext,
  clock: Clock,
  owes: () => boolean,
  untilMs?: number,
): Promise<void> {
  if (cluster.member === 0) return
  if (hasConnectedTarget(cluster)) await drainWithTimeout(cluster, clock, { owes, untilMs })
  warnOfLastReplicas(cluster)
}

function warnOfLastReplicas(cluster: DrainContext): void {
  const { facts, member } = cluster
  const held = [...facts.replicaSets()].filter(([, set]) => {
    const live = inSyncMembers(facts, set)
    return live.length === 1 && live[0]?.number === member
  })
  if (held.length === 0 || eligibleTargets(cluster).length === 0) return
  cluster.warn(
    `Stopping with the last live replica of ${held.length} roots and shards. They are unavailable until this node returns; keep its journal.`,
  )
}

async function drainWithTimeout(
  cluster: DrainContext,
  clock: Clock,
  limits: Omit<Bounds, 'signal'>,
): Promise<void> {
  const controller = new AbortController()
  const bounds = { ...limits, signal: controller.signal }
  const all = runDrain(cluster, clock, bounds).catch(() => undefined)
  // In-flight moves may be waiting for a response that never arrives.
  await Promise.race([all, drainTimeout(cluster, clock, bounds)])
  controller.abort()
}

async function runDrain(
  cluster: DrainContext,
  clock: Clock,
  { owes, signal, untilMs }: Bounds,
): Promise<void> {
  const until = async (isSo: () => boolean): Promise<void> => {
    while (!isSo() && !signal.aborted) await pause(clock, pollEveryMs)
  }
  // Even a passivated entity may receive a message at any time.
  const hasEntities = [...cluster.facts.settings()].some(([key]) => entityNameIn(key) !== undefined)
  if (!hasEntities && planDrain(cluster.facts, cluster.member, await selectRoots(cluster)).length === 0)
    return
  // The leader may have just left; actors cannot run until a new one grants a lease.
  await until(() => cluster.mayAct)
  // Blocks new placements and starts the shard handoff.
  await cluster.drain(cluster.member)
  for (let tries = 0; tries < shutdownDrainTriesMax && !signal.aborted;) {
    const faults = await moveFailoverRoots(cluster, { signal, isUrgent: true })
    if (faults.length === 0) break
    // A root that is in a long handler moves once that has ended.
    if (untilMs === undefined || faults.every(({ code }) => code !== 'move-busy')) tries++
    await pause(clock, retryMs)
  }
  await until(() =>
    cluster.facts.shards().every(({ owner, from }) => ![owner, from].includes(cluster.member)),
  )
  // The call makes a peer read the council's log. On PostgreSQL it would keep sending here until its next heartbeat.
  const informed = eligibleTargets(cluster).map(({ number }) => cluster.call(number, 'format-level', null))
  await within(clock, { ms: informMs }, Promise.allSettled(informed))
  await pause(clock, lingerMs)
  await until(() => !owes())
}

/** Moves this node's roots, except `wait` and `stop` roots. @returns the faults that another attempt may avoid */
export async function moveFailoverRoots(
  cluster: DrainContext,
  options: MoveAllOptions = {},
): Promise<Fault[]> {
  const ends = await Array.fromAsync(
    drainNode(cluster, cluster.member, { ...(await selectRoots(cluster)), ...options }),
  )
  return ends.flatMap(({ fault }) =>
    fault === undefined || fault.code === 'definition-unhosted' ? [] : [fault],
  )
}

/** Resolves when the drain times out or no target remains. */
async function drainTimeout(
  cluster: DrainContext,
  clock: Clock,
  { signal, untilMs: givenMs }: Bounds,
): Promise<void> {
  const stuckMs = givenMs === undefined ? shutdownDrainStuckMsMax : timedStuckMs
  const latestMs = clock.now() + shutdownCopyMsMax
  let untilMs = givenMs ?? clock.now() + shutdownDrainMsMax
  let ableMs = clock.now()
  while (!signal.aborted && clock.now() < untilMs && clock.now() - ableMs < stuckMs) {
    const copied = cluster.mirrors?.sets.runner.copied
    await pause(clock, pollEveryMs)
    if (givenMs === undefined && cluster.mirrors?.sets.runner.copied !== copied)
      untilMs = Math.min(latestMs, clock.now() + shutdownDrainMsMax)
    if (eligibleTargets(cluster).length === 0) return
    if (cluster.mayAct && hasConnectedTarget(cluster)) ableMs = clock.now()
  }
}

/** Selects the roots that fail over rather than wait or stop. */
async function selectRoots({ moves, member }: DrainContext): Promise<DrainPlanOptions> {
  return { isWanted: failsOver, nameless: (await moves.nameless(member)).filter(failsOver) }
}

function failsOver({ onLoss }: { readonly onLoss: OnLoss }): boolean {
  return onLoss === 'rehome' || onLoss === 'follow'
}

/** Whether another node could take over from this one now. */
export function hasConnectedTarget(cluster: DrainContext): boolean {
  return eligibleTargets(cluster).some(({ number }) => cluster.talk(number)?.line.isAttached === true)
}

/** Other members that accept roots. */
function eligibleTargets({ facts, member }: DrainContext): { readonly number: number }[] {
  return [...facts.members()].filter((one) => one.number !== member && isOpen(one))
}

function noHostFault(rootPath: string, definition: string): Fault {
  return new Fault(
    'definition-unhosted',
    `Cannot move "${rootPath}": no other node is up that hosts ${definition}`,
    {
      hint: 'Load the same version on another node, or a newer one with an upgrade.',
      details: { definition },
    },
  )
}
