// Console output for `state`.
import { state as verb } from '../verbs/state.ts'
import { withView } from './command.ts'
import { valueText } from './value.ts'
import type { AnyCommand } from './command.ts'

export const state: AnyCommand = withView(verb, {
  print: ({ state: shown }, style) => valueText(shown, style),
})
