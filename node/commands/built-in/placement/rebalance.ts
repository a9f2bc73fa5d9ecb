// rebalance: moves actors closer to their senders.
import { balance } from './balancing.ts'
import { balanceParameters } from './balance-parameters.ts'
import { defineCommand } from '../../framework/define.ts'
import type { BalanceResult, BalanceInput } from './balancing.ts'
import type { Command } from '../../framework/define.ts'

export const rebalance: Command<BalanceInput, BalanceResult> = defineCommand({
  name: 'rebalance',
  summary: 'Move actors to the thread that sends them the most messages, keeping the load balanced.',
  details:
    'Like "spread", but based on traffic between threads. Traffic is counted per sending thread, not per sending actor.',
  risk: 'high',
  role: 'operate',
  parameters: balanceParameters,
  examples: ['rebalance --dry-run', 'rebalance --over 5s'],
  view: async () => (await import('./balance.view.ts')).balanceView,
  run: (input, { node, signal }) => balance(node, 'rebalance', input, signal),
})
