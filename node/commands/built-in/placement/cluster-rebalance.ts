// cluster rebalance: moves roots closer to their senders.
import { balanceParameters } from '../placement/balance-parameters.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { executeMoves, onlyPlanned } from '../placement/node-moves.ts'
import { planAffinity } from '../../../../runtime/cluster/placement/affinity-plan.ts'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'
import { defineCommand } from '../../framework/define.ts'
import { perNodeMatcher } from '../../../cluster/roots/per-node.ts'
import type { BalanceInput } from '../placement/balancing.ts'
import type { SpreadResult } from './cluster-spread.ts'
import type { Command } from '../../framework/define.ts'

export const clusterRebalance: Command<BalanceInput, SpreadResult> = defineCommand({
  name: 'cluster rebalance',
  summary: 'Move each root to the node that sends it the most messages, unless that node is much busier.',
  details:
    'Traffic is sampled per sending node, not per sending actor. ' +
    'Roots that wait for their node after a node loss, or share a path with another root, are not moved.',
  risk: 'high',
  role: 'operate',
  parameters: balanceParameters,
  examples: ['cluster rebalance --dry-run', 'cluster rebalance --over 5s'],
  view: async () => (await import('./node-moves.view.ts')).clusterRebalance,
  async run({ over, limit, dryRun }, { node, ...context }) {
    const cluster = requireCluster(node, 'cluster rebalance')
    const talks = await unlessAborted(context.signal, cluster.moves.talks(over))
    const plan = planAffinity(cluster.facts, talks, limit, perNodeMatcher(node.definitions))
    return { moves: dryRun ? onlyPlanned(plan) : await executeMoves(cluster, plan, context) }
  },
})
