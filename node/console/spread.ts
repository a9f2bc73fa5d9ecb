// Console output for `spread`.
import { spread as spreadCommand } from '../verbs/spread.ts'
import { balanceView } from './balance-view.ts'
import { withView } from './command.ts'
import type { AnyCommand } from './command.ts'

export const spread: AnyCommand = withView(spreadCommand, balanceView)
