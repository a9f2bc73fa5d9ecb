// The parameters of spreading and rebalancing.
import { count, duration, flag, optionOr } from '../../framework/parameters.ts'
import type { Parameters } from '../../framework/parameters.ts'
import type { BalanceInput } from './balancing.ts'

export const balanceParameters: Parameters<BalanceInput> = {
  over: optionOr(duration('measurement period; default 1s', { min: 100, max: 60_000 }), 1_000),
  limit: optionOr(count('maximum number of moves; default 10', { min: 1, max: 1_000 }), 10),
  dryRun: flag('show the plan without moving anything'),
}
