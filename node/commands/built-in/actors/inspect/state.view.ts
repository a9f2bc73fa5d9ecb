// Console output for `state`.
import { valueText } from '../../../framework/format/value.ts'
import type { state as command } from './state.ts'
import type { ViewOf } from '../../../framework/define.ts'

export const state: ViewOf<typeof command> = {
  print: ({ state: shown }, style) => valueText(shown, style),
}
