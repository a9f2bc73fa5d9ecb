// spread: moves actors so that all threads are equally busy.
import { balance } from './balancing.ts'
import { balanceParameters } from './balance-parameters.ts'
import { defineCommand } from '../../framework/define.ts'
import type { BalanceResult, BalanceInput } from './balancing.ts'
import type { Command } from '../../framework/define.ts'

export const spread: Command<BalanceInput, BalanceResult> = defineCommand({
  name: 'spread',
  summary: 'Move actors between threads to even out the load.',
  details:
    'Measures the load, then makes up to --limit moves and shows the reason for each. Skips actors in the main thread and those moved in the last minute.',
  risk: 'high',
  role: 'operate',
  parameters: balanceParameters,
  examples: ['spread --dry-run', 'spread --over 5s'],
  view: async () => (await import('./balance.view.ts')).balanceView,
  run: (input, { node, signal }) => balance(node, 'spread', input, signal),
})
