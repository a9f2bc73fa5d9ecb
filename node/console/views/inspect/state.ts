// Console output for `state`.
import { state as verb } from '../../../admin/inspect/state.ts'
import { withView } from '../../command.ts'
import { valueText } from '../../format/value.ts'
import type { AnyCommand } from '../../command.ts'

export const state: AnyCommand = withView(verb, {
  print: ({ state: shown }, style) => valueText(shown, style),
})
