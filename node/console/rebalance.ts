// Console output for `rebalance`.
import { rebalance as rebalanceCommand } from '../verbs/rebalance.ts'
import { balanceView } from './balance-view.ts'
import { withView } from './command.ts'
import type { AnyCommand } from './command.ts'

export const rebalance: AnyCommand = withView(rebalanceCommand, balanceView)
