// cluster spread: evens out load across nodes.
import { requireCluster } from '../../framework/require-cluster.ts'
import { count, flag, optionOr } from '../../framework/parameters.ts'
import { planSpread } from '../../../../runtime/cluster/placement/spread-plan.ts'
import { executeMoves, onlyPlanned } from '../placement/node-moves.ts'
import { defineCommand } from '../../framework/define.ts'
import { perNodeMatcher } from '../../../cluster/roots/per-node.ts'
import type { NodeMoveResult } from '../placement/node-moves.ts'
import type { Command } from '../../framework/define.ts'

export interface SpreadInput {
  readonly limit: number
  readonly dryRun: boolean
}

export interface SpreadResult {
  readonly moves: readonly NodeMoveResult[]
}

const limitMax = 100_000

export const clusterSpread: Command<SpreadInput, SpreadResult> = defineCommand({
  name: 'cluster spread',
  summary: 'Move running roots between nodes to even out the load.',
  details:
    'Uses the number of named roots and the reported load of each node. Roots that wait for their node after a node loss, or share a path with another root, are not moved.',
  risk: 'high',
  role: 'operate',
  parameters: {
    limit: optionOr(count('maximum number of moves; default 100', { min: 1, max: limitMax }), 100),
    dryRun: flag('show the plan without moving anything'),
  },
  examples: ['cluster spread --dry-run', 'cluster spread'],
  view: async () => (await import('./node-moves.view.ts')).clusterSpread,
  async run({ limit, dryRun }, { node, ...context }) {
    const cluster = requireCluster(node, 'cluster spread')
    const plan = planSpread(cluster.facts, limit, perNodeMatcher(node.definitions))
    return { moves: dryRun ? onlyPlanned(plan) : await executeMoves(cluster, plan, context) }
  },
})
