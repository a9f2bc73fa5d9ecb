// Drains a stopping node: moves its roots, hands off its shards, and waits for the replies that pass through it.
import { planDrain } from '../../../runtime/cluster/placement/drain-plan.ts'
import { entityNameIn } from '../../../runtime/cluster/state/entity-setting.ts'
import { isOpen } from '../../../runtime/cluster/state/member.ts'
import { inSyncMembers } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { within } from '../../../runtime/time/timeout.ts'
import { moveFailoverRoots, selectRoots } from '../moves/drain.ts'
import { handoffRetryMs } from '../../hosting/shard-handoff/timings.ts'
import { pollMs, pollUntil } from './poll.ts'
import { makePeerReadCouncilLog } from '../consensus/council-calls.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Cluster } from '../cluster.ts'

/** Attempts of a stopping node to repeat rejected moves. A root may be new, or its target stopping too. */
export const shutdownDrainTriesMax = 3
/** Minimum time to stay after the last move, for senders with stale routes. */
const lingerMs = 100
/** The target of a move has begun to stop, or is gone. The next attempt chooses another. */
const lostTargetCodes = new Set(['node-draining', 'member-draining', 'member-unknown', 'node-lost'])

export interface DrainLimits {
  /** Afterwards, the remaining roots follow their node-loss policy. */
  readonly withinMs: number
  /** While records are being copied, `withinMs` starts again, up to this total. */
  readonly copyMs: number
  /** How long to wait without reachable peers or a lease. */
  readonly stuckMs: number
  /** Whether a root that is in a long handler moves once that has ended. */
  readonly awaitsBusyRoots: boolean
  /** After this time, shards no longer wait for long work. */
  readonly forceAfterMs?: number
}

interface Drain extends DrainLimits {
  readonly cluster: Cluster
  readonly clock: Clock
  /** Whether a root here is arriving or leaving, and so refuses another move. */
  hasRootInTransit(): boolean
  owesReplies(): boolean
}

/** Never throws. Returns within the limits, or at once if no other node can take over. */
export async function drainBeforeShutdown(drain: Drain): Promise<void> {
  const { cluster, forceAfterMs } = drain
  if (forceAfterMs !== undefined) cluster.shardHandoff.forceAfter(forceAfterMs)
  if (cluster.member === 0) return
  const over = new AbortController()
  // In-flight moves may be waiting for a response that never arrives.
  if (hasConnectedTarget(cluster) || eligibleTargets(cluster).length > 0)
    await Promise.race([moveAll(drain, over.signal).catch(() => undefined), timeOut(drain, over.signal)])
  over.abort()
  warnOfLastReplicas(cluster)
}

async function moveAll(drain: Drain, signal: AbortSignal): Promise<void> {
  const { cluster, clock } = drain
  const until = (isSo: () => boolean): Promise<void> => pollUntil(clock, () => isSo() || signal.aborted)
  // Even a passivated entity may receive a message at any time.
  const hasEntities = [...cluster.facts.settings()].some(([key]) => entityNameIn(key) !== undefined)
  // A root can arrive until the council knows of the drain.
  const mayGetRoots = hasConnectedTarget(cluster) || drain.hasRootInTransit()
  if (
    !hasEntities &&
    !mayGetRoots &&
    planDrain(cluster.facts, cluster.member, await selectRoots(cluster)).length === 0
  )
    return
  // The leader may have just left; actors cannot run until a new one grants a lease.
  await until(() => cluster.mayAct)
  // Blocks new placements and starts the shard handoff.
  const type = cluster.facts.isExpectedBack(cluster.member) ? 'stopping' : 'drain'
  await cluster.councilClient.proposals.order({ type, number: cluster.member })
  for (let tries = 0; tries < shutdownDrainTriesMax && !signal.aborted;) {
    const faults = await moveFailoverRoots(cluster, { signal, isUrgent: true })
    if (faults.length === 0) break
    if (!isWorthWaiting(drain, faults)) tries++
    await pause(clock, handoffRetryMs)
  }
  await until(() =>
    cluster.facts.shards().every(({ owner, from }) => ![owner, from].includes(cluster.member)),
  )
  await within(clock, { ms: drain.stuckMs }, makePeersReadCouncilLog(cluster))
  await pause(clock, lingerMs)
  await until(() => !drain.owesReplies())
}

function isWorthWaiting(drain: Drain, faults: readonly Fault[]): boolean {
  if (drain.awaitsBusyRoots && faults.some(({ code }) => code === 'move-busy')) return true
  return faults.some(({ code }) => lostTargetCodes.has(code)) || drain.hasRootInTransit()
}

/**
 * On PostgreSQL, a peer would otherwise keep sending here until its next heartbeat.
 * A peer that was cut off answers once its delayed messages can arrive.
 */
function makePeersReadCouncilLog(cluster: Cluster): Promise<unknown> {
  return Promise.allSettled(
    eligibleTargets(cluster).map((one) => makePeerReadCouncilLog(cluster.calls, one.number)),
  )
}

/** Resolves when the drain times out or no target remains. */
async function timeOut(
  { cluster, clock, withinMs, copyMs, stuckMs }: Drain,
  signal: AbortSignal,
): Promise<void> {
  const latestMs = clock.now() + Math.max(withinMs, copyMs)
  let [untilMs, ableMs] = [clock.now() + withinMs, clock.now()]
  while (!signal.aborted && clock.now() < untilMs && clock.now() - ableMs < stuckMs) {
    const copied = cluster.mirrors?.sets.runner.copied
    await pause(clock, pollMs)
    if (cluster.mirrors?.sets.runner.copied !== copied) untilMs = Math.min(latestMs, clock.now() + withinMs)
    if (eligibleTargets(cluster).length === 0) return
    if (cluster.mayAct && hasConnectedTarget(cluster)) ableMs = clock.now()
  }
}

function warnOfLastReplicas(cluster: Cluster): void {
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

/** Whether another node could take over from this one now. */
export function hasConnectedTarget(cluster: Cluster): boolean {
  return eligibleTargets(cluster).some(({ number }) => cluster.talk(number)?.line.isAttached === true)
}

/** Other members that accept roots. */
function eligibleTargets({ facts, member }: Cluster): { readonly number: number }[] {
  return [...facts.members()].filter((one) => one.number !== member && isOpen(one))
}
