// cluster rollback: moves roots and shards to nodes with older code and downgrades their state.
import { requireCluster } from '../../../framework/require-cluster.ts'
import { definition, flag, option, text } from '../../../framework/parameters.ts'
import { dryRunMoves } from '../../placement/dry-run.ts'
import { executeMoves } from '../../placement/node-moves.ts'
import { unlessAborted } from '../../../../../runtime/time/timeout.ts'
import { planUpgrade } from '../../../../../runtime/cluster/placement/upgrade-plan.ts'
import { definitionName } from '../../../../../runtime/cluster/placement/hosting.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import {
  isOnlyOlderHosted,
  planShardShifts,
  strandedShards,
  typesToWithdraw,
  unconvertedShards,
} from '../../../../../runtime/cluster/placement/shard-rollout.ts'
import { withdrawnKey } from '../../../../../runtime/cluster/placement/withdrawn-types.ts'
import type { UpgradeRequest } from '../../../../../runtime/cluster/placement/upgrade-plan.ts'
import { readOutcomes } from './reversible-types.ts'
import { executeShifts } from './shard-shifts.ts'
import { defineCommand } from '../../../framework/define.ts'
import { perNodeMatcher } from '../../../../cluster/roots/per-node.ts'
import type { ClusterFacts } from '../../../../../runtime/cluster/state/cluster-facts.ts'
import type { NodeMoveResult } from '../../placement/node-moves.ts'
import type { ShiftResult } from './shard-shifts.ts'
import type { Command } from '../../../framework/define.ts'

export interface RollbackInput {
  readonly definition: string | undefined
  readonly label: string | undefined
  readonly dryRun: boolean
}

export interface RolledBack {
  readonly moves: readonly NodeMoveResult[]
  readonly shards: readonly ShiftResult[]
  /** Entity types that the older code lacks. Their records stay, and they cannot be used until it is replaced again. */
  readonly withdrawn?: readonly string[]
}

export const clusterRollback: Command<RollbackInput, RolledBack> = defineCommand({
  name: 'cluster rollback',
  summary: 'Move roots, entities and workflows back to nodes with older code, keeping their current state.',
  details:
    'Targets the nodes with the lowest version of the definition, or those selected by --label. State is converted by the downgrade ' +
    'function of the definition. Those that need one and have none stay and are reported, and the exit code is 1.',
  risk: 'high',
  role: 'operate',
  parameters: {
    definition: option(definition('only this definition; default all')),
    label: option(text('roll back to the nodes with this label')),
    dryRun: flag('show what can be rolled back without moving it'),
  },
  examples: ['cluster rollback --dry-run', 'cluster rollback --definition basket'],
  view: async () => (await import('./cluster-upgrade.view.ts')).clusterRollback,
  async run({ definition: name, label, dryRun }, { node, ...context }) {
    const cluster = requireCluster(node, 'cluster rollback')
    const nameless = await unlessAborted(context.signal, cluster.moves.allNameless())
    const request = { definition: name, label, towards: 'oldest', share: 1, nameless } as const
    const withdrawals = typesToWithdraw(cluster.facts, request)
    const withdrawn = [...withdrawals.values()].flat()
    const plan = planUpgrade(cluster.facts, request, perNodeMatcher(node.definitions))
    const { moves } = dryRun
      ? await dryRunMoves(cluster, plan, context)
      : { moves: await executeMoves(cluster, plan, context) }
    for (const [group, types] of dryRun ? [] : withdrawals)
      await cluster.councilClient.proposals.order({
        type: 'set',
        key: withdrawnKey(group),
        value: types.join(' '),
      })
    const shifts = planShardShifts(cluster.facts, request, withdrawals)
    const shards = await executeShifts(shifts, {
      node,
      cluster,
      clock: node.runtime.host.clock,
      signal: context.signal,
      outcomes: await readOutcomes(node, shifts),
      isReturning: true,
      isDryRun: dryRun,
    })
    // Checked last, because a node may fail during the rollback.
    requireNewerCode(cluster.facts, name)
    if (!dryRun && shards.every(({ problem }) => problem === null)) requireConverted(cluster.facts, request)
    return { moves, shards, ...(withdrawn.length > 0 && { withdrawn }) }
  },
})

/** @throws {Fault} `downgrade-failed` */
function requireConverted(facts: ClusterFacts, request: UpgradeRequest): void {
  const left = Array.from(
    unconvertedShards(facts, request),
    ([need, count]) => `${count} shards still need ${need}`,
  )
  if (left.length === 0) return
  throw new Fault('downgrade-failed', `Cannot complete the rollback: ${left.join(', ')}`, {
    hint: 'Keep the nodes with the newer code running, and run the command again.',
  })
}

/** Only the code that wrote the records can downgrade them. @throws {Fault} `definition-unhosted` */
export function requireNewerCode(facts: ClusterFacts, name: string | undefined): void {
  const shards = [...strandedShards(facts)].map(([need, { length }]) => ({ need, who: `${length} shards` }))
  const roots = [...Map.groupBy(facts.homesOf(0), (home) => home.definition)]
    .filter(([need]) => isOnlyOlderHosted(facts, need))
    .map(([need, { length }]) => ({ need, who: `${length} roots` }))
  const stranded = [...shards, ...roots].filter(
    ({ need }) => name === undefined || definitionName(need) === name,
  )
  if (stranded.length === 0) return
  const needs = stranded.map(({ need, who }) => `${who} need ${need}`).join(', ')
  throw new Fault(
    'definition-unhosted',
    `Cannot complete the rollback: ${needs}, which no running node has`,
    {
      hint: 'Start a node with the newer code, which alone can downgrade their state, then run the command again.',
    },
  )
}
