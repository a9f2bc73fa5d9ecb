// cluster upgrade: moves a percentage of roots and shards to newer code, monitors them, and rolls back on failure.
import { requireNewerCode } from './cluster-rollback.ts'
import { requireMember } from '../../../framework/require-member.ts'
import { requireCluster } from '../../../framework/require-cluster.ts'
import { count, definition, duration, flag, option, optionOr, text } from '../../../framework/parameters.ts'
import { unlessAborted, within } from '../../../../../runtime/time/timeout.ts'
import { dryRunMoves } from '../../placement/dry-run.ts'
import { executeMoves } from '../../placement/node-moves.ts'
import { CanaryMonitor, hasFailed } from './canary-monitor.ts'
import { planUpgrade } from '../../../../../runtime/cluster/placement/upgrade-plan.ts'
import { planShardShifts } from '../../../../../runtime/cluster/placement/shard-rollout.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { irreversibleTypes, readOutcomes } from './reversible-types.ts'
import { executeShifts, reverseShifts } from './shard-shifts.ts'
import { defineCommand } from '../../../framework/define.ts'
import { perNodeMatcher } from '../../../../cluster/roots/per-node.ts'
import { timeoutMsDefault } from '../../../../../runtime/protocol/ask-timeout.ts'
import { endHungHandlers } from '../../../admin/repair/hung-handlers.ts'
import type { Clock } from '../../../../../runtime/contracts/clock.ts'
import type { NodeMove } from '../../../../../runtime/cluster/placement/spread-plan.ts'
import type { NodeMoveResult } from '../../placement/node-moves.ts'
import type { IrreversibleMove } from '../../placement/dry-run.ts'
import type { ShardShift } from '../../../../../runtime/cluster/placement/shard-rollout.ts'
import type { Outcomes } from './reversible-types.ts'
import type { ShiftResult } from './shard-shifts.ts'
import type { CanaryResult } from './canary-monitor.ts'
import type { Command } from '../../../framework/define.ts'

const judgeEveryMs = 1_000
/** How much longer than `--watch` an upgrade waits for the end of operations that the canary has never answered. */
const canaryOvertimeMsMax = 2 * timeoutMsDefault

export interface UpgradeInput {
  readonly definition: string | undefined
  readonly label: string | undefined
  readonly canary: string | undefined
  readonly percent: number
  readonly watch: number
  readonly dryRun: boolean
  readonly yes: boolean
}

export interface UpgradeResult extends CanaryResult {
  readonly percent: number
  readonly moves: readonly NodeMoveResult[]
  /** The shards of entities and workflows. */
  readonly shards: readonly ShiftResult[]
  /** Duration of monitoring. */
  readonly watchedMs: number
  /** The command was cancelled; moved roots stay on their new nodes. */
  readonly wasInterrupted: boolean
  /** Planned roots and entity types that cannot be rolled back. */
  readonly oneWay: readonly IrreversibleMove[]
  /** Results of the automatic rollback. */
  readonly back: readonly NodeMoveResult[]
  readonly shardsBack: readonly ShiftResult[]
}

export const clusterUpgrade: Command<UpgradeInput, UpgradeResult> = defineCommand({
  name: 'cluster upgrade',
  summary: 'Move roots, entities and workflows to nodes with newer code, and roll back if they fail.',
  details:
    'Targets the nodes with a higher version of the definition, or those selected by --label. Start with --percent 5 as a canary: roots and shards are chosen ' +
    'in a stable order, so a higher percentage continues the rollout. If a moved root restarts or fails permanently, or callers get more failures or much slower answers than from the old version, ' +
    'everything that moved is rolled back at once and the exit code is 1. A canary that has served no request, or an interrupt, also gives 1 but leaves them in place. ' +
    'Definitions whose new version has no downgrade are reported first. To roll back later, use "cluster rollback".',
  risk: 'high',
  role: 'operate',
  parameters: {
    definition: option(definition('only this definition; default all')),
    label: option(text('upgrade to the nodes with this label')),
    canary: option(text('also compare this node with the others, even if no version has changed')),
    percent: optionOr(
      count('percentage of roots and shards to run on the newest version; default 100', { min: 1, max: 100 }),
      100,
    ),
    watch: optionOr(
      duration('how long to monitor for failures; default 5s', { min: 0, max: 3_600_000 }),
      5_000,
    ),
    dryRun: flag('show the plan without moving anything'),
    yes: flag('do not ask before moving roots that cannot be rolled back'),
  },
  examples: [
    'cluster upgrade --dry-run',
    'cluster upgrade --percent 5 --watch 1m',
    'cluster upgrade --label green',
  ],
  view: async () => (await import('./cluster-upgrade.view.ts')).clusterUpgrade,
  async run({ definition: name, label, canary, percent, watch, dryRun }, { node, ...context }) {
    const cluster = requireCluster(node, 'cluster upgrade')
    if (canary !== undefined) {
      requireMember(cluster.facts, canary, 'cluster upgrade')
      // The canary may have replaced the last node with newer code.
      requireNewerCode(cluster.facts, name)
    }
    const nameless = await unlessAborted(context.signal, cluster.moves.allNameless())
    const share = percent / 100
    const request = { definition: name, label, towards: 'newest', share, nameless } as const
    const plan = planUpgrade(cluster.facts, request, perNodeMatcher(node.definitions))
    const shifts = planShardShifts(cluster.facts, request)
    const { clock } = node.runtime.host
    const { signal } = context
    const before = await readOutcomes(node, shifts)
    const shifting = { node, cluster, clock, signal, outcomes: before, isReturning: false, isDryRun: dryRun }
    const foreseen = await dryRunMoves(cluster, plan, context)
    const oneWay = [...foreseen.oneWay, ...oneWayTypes(shifts, before)]
    if (dryRun || (plan.length + shifts.length === 0 && canary === undefined)) {
      const shards = await executeShifts(shifts, shifting)
      return { percent, moves: foreseen.moves, shards, oneWay, ...notWatched }
    }
    // Start monitoring first, to catch roots that fail while others are still moving.
    using monitor = new CanaryMonitor(node, cluster, { plan, shifts, canary })
    await monitor.begin(signal)
    const moves = await executeMoves(cluster, plan, context)
    const moved = new Set(moves.filter(({ outcome }) => outcome === 'moved').map(({ path }) => path))
    let latest: CanaryResult | undefined
    // A failure is final, even if later requests would outweigh it.
    const judge = async (): Promise<CanaryResult> =>
      (latest = latest !== undefined && hasFailed(latest) ? latest : await monitor.judge(moved, signal))
    const shards = await executeShifts(shifts, {
      ...shifting,
      hasFailed: async () => hasFailed(await judge()),
    })
    const watched = await watchCanary(clock, watch, signal, judge)
    const isOver = !hasFailed(watched) || signal.aborted
    await using _ = endHungHandlers(
      node,
      monitor.canaries,
      isOver ? [] : watched.worse.map((one) => one.definition),
    )
    const back = isOver ? [] : await executeMoves(cluster, reverseMoves(moves), context)
    const returning = isOver ? [] : reverseShifts(cluster, shifts)
    const shardsBack = await executeShifts(returning, { ...shifting, isReturning: true })
    const verdict = { ...watched, wasInterrupted: signal.aborted }
    return { percent, moves, shards, oneWay, ...verdict, back, shardsBack }
  },
})

const notWatched = {
  watchedMs: 0,
  failing: [],
  worse: [],
  slower: [],
  unanswered: [],
  tried: [],
  untried: [],
  wasInterrupted: false,
  back: [],
  shardsBack: [],
}

function oneWayTypes(shifts: readonly ShardShift[], outcomes: Outcomes): IrreversibleMove[] {
  const types = new Set(shifts.flatMap(({ to, types: changed }) => irreversibleTypes(outcomes, to, changed)))
  return Array.from(types, (type) => ({
    path: `${type}/*`,
    fault: new Fault(
      'definition-unhosted',
      `Cannot move them back: "${type}" needs both an upgrade and a downgrade`,
      {
        hint: 'Add them to the newer version.',
      },
    ).toJSON(),
  }))
}

/** Judges until the canary has failed, the time is over or the command is cancelled. */
async function watchCanary(
  clock: Clock,
  watchMs: number,
  signal: AbortSignal,
  judge: () => Promise<CanaryResult>,
): Promise<CanaryResult & { watchedMs: number }> {
  const fromMs = clock.now()
  for (let watchedMs = 0; ; watchedMs = Math.round(clock.now() - fromMs)) {
    const result = await judge()
    const endMs = watchMs + (watchMs > 0 && result.unanswered.length > 0 ? canaryOvertimeMsMax : 0)
    if (hasFailed(result) || signal.aborted || watchedMs >= endMs) return { ...result, watchedMs }
    const ms = Math.max(1, Math.min(judgeEveryMs, fromMs + endMs - clock.now()))
    await within(clock, { ms, signal }, new Promise<never>(() => undefined)).catch((fault: unknown) => {
      if (!signal.aborted) throw fault
    })
  }
}

function reverseMoves(moves: readonly NodeMoveResult[]): NodeMove[] {
  const moved = moves.filter(({ outcome }) => outcome === 'moved')
  return moved.map(({ path, from, to }) => ({
    path,
    from: to,
    to: from,
    why: `upgrade failed on "${to}"`,
  }))
}
