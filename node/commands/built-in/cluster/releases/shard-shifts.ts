// Carries out shifts of shards between releases, a batch at a time, and reports how far they got.
import { writerOf } from '../../../../../runtime/cluster/state/replicas/replica-set.ts'
import { pause } from '../../../../../runtime/time/pause.ts'
import { queryNodes } from '../../../admin/statistics/node-query.ts'
import { nodeRollbackCheck } from './rollback-check.ts'
import { irreversibleTypes } from './reversible-types.ts'
import type { ShardShift } from '../../../../../runtime/cluster/placement/shard-rollout.ts'
import type { Shard } from '../../../../../runtime/cluster/state/cluster-facts.ts'
import type { Clock } from '../../../../../runtime/contracts/clock.ts'
import type { Cluster } from '../../../../cluster/cluster.ts'
import type { CommandNode } from '../../../framework/context.ts'
import type { Outcomes } from './reversible-types.ts'

/** How long the command waits for one batch of shards to be copied, downgraded and handed off. */
export const shardShiftMsMax = 600_000
/** A shard's entities wait while it is downgraded, so few are taken at once. */
const shardsAtOnce = 32
const checkTimeoutMs = 60_000
const pollMs = 50

export interface ShiftResult {
  /** The entity types whose version changes. */
  readonly types: readonly string[]
  readonly from: readonly string[]
  readonly to: readonly string[]
  /** Shard counts, of 256. */
  readonly planned: number
  readonly moved: number
  /** Why some did not move. */
  readonly problem: string | null
}

export interface ShiftContext {
  readonly node: CommandNode
  readonly cluster: Cluster
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly outcomes: Outcomes
  readonly isReturning: boolean
  readonly isDryRun: boolean
  /** Asked before each batch. */
  readonly hasFailed?: () => Promise<boolean>
}

export async function executeShifts(
  shifts: readonly ShardShift[],
  context: ShiftContext,
): Promise<ShiftResult[]> {
  const results: ShiftResult[] = []
  for (const shift of shifts) {
    const { types, shards, from, to } = shift
    const blocked = context.isReturning ? irreversibleTypes(context.outcomes, from, types) : []
    let problem = blocked.length === 0 ? null : `${blocked.join(', ')} needs both an upgrade and a downgrade`
    for (let at = 0; at < shards.length && problem === null && !context.isDryRun; at += shardsAtOnce)
      problem =
        (await context.hasFailed?.()) === true
          ? 'the canary failed'
          : await shiftBatch({ ...shift, shards: shards.slice(at, at + shardsAtOnce) }, context)
    if (
      context.isReturning &&
      blocked.length === 0 &&
      (context.isDryRun || problem !== null) &&
      !context.signal.aborted
    )
      problem = (await findObstacle(shift, context)) ?? problem
    const moved = shardsOf(context.cluster, shift).filter((shard) => hasArrived(shard, shift)).length
    const names = { from: from.map(({ name }) => name), to: to.map(({ name }) => name) }
    results.push({ types, ...names, planned: shards.length, moved, problem })
  }
  return results
}

/** The way back for the shards that are now at their destination or on their way there. */
export function reverseShifts(cluster: Cluster, shifts: readonly ShardShift[]): ShardShift[] {
  return shifts.flatMap((shift) => {
    const shards = shardsOf(cluster, shift).filter(({ owner, target = owner }) => isAmong(shift, target))
    const back = { ...shift, shards: shards.map(({ shard }) => shard), from: shift.to, to: shift.from }
    return shards.length === 0 ? [] : [back]
  })
}

/** Asks the shards' nodes why they would refuse to hand them back. */
async function findObstacle(
  { shards, from, to }: ShardShift,
  { node, cluster }: ShiftContext,
): Promise<string | null> {
  const input = { shards, to: to[0]?.number }
  for (const { name } of from.filter(({ number }) => cluster.facts.member(number) !== undefined)) {
    const [answer] = await queryNodes(node, nodeRollbackCheck, input, name, checkTimeoutMs)
    if (answer?.data !== null) return answer?.data ?? `${name} did not respond to the check of its records`
  }
  return null
}

/** @returns why it is incomplete */
async function shiftBatch(
  shift: ShardShift,
  { cluster, clock, signal, isReturning }: ShiftContext,
): Promise<string | null> {
  const untilMs = clock.now() + shardShiftMsMax
  const waitWhile = async (isBusy: (shard: Shard) => boolean): Promise<void> => {
    while (shardsOf(cluster, shift).some(isBusy) && !signal.aborted && clock.now() < untilMs)
      await pause(clock, pollMs)
  }
  await waitWhile(({ from }) => from !== 0)
  if (signal.aborted) return 'interrupted'
  const to = shift.to.find(({ number }) => cluster.facts.member(number) !== undefined)
  if (to === undefined) return 'their destination has left'
  const marks = shardsOf(cluster, shift).map(({ shard, epoch }) => ({ shard, epoch }))
  await cluster.councilClient.proposals.order({ type: 'shift', shards: marks, to: to.number, isReturning })
  await waitWhile(({ from, target }) => from !== 0 || target !== undefined)
  if (shardsOf(cluster, shift).every((shard) => hasArrived(shard, shift))) return null
  if (signal.aborted) return 'interrupted'
  if (clock.now() >= untilMs) return `they are still moving after ${shardShiftMsMax} ms`
  return `see the log of ${shift.from.map(({ name }) => name).join(', ')}, then run the command again`
}

function shardsOf({ facts }: Cluster, { shards }: ShardShift): Shard[] {
  return shards.flatMap((number) => facts.shards()[number] ?? [])
}

function hasArrived(shard: Shard, shift: ShardShift): boolean {
  return isAmong(shift, writerOf(shard)) && isAmong(shift, shard.target ?? shard.owner)
}

function isAmong({ to }: ShardShift, member: number): boolean {
  return to.some(({ number }) => number === member)
}
