// Console output for `state`.
import { state as command } from '../../../admin/inspect/state.ts'
import { withView } from '../../command.ts'
import { valueText } from '../../format/value.ts'
import type { AnyCommand } from '../../command.ts'

export const state: AnyCommand = withView(command, {
  print: ({ state: shown }, style) => valueText(shown, style),
})
