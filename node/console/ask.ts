// Console output for `ask`.
import { ask as askCommand } from '../verbs/ask.ts'
import { withView } from './command.ts'
import { valueText } from './value.ts'
import type { AnyCommand } from './command.ts'

export const ask: AnyCommand = withView(askCommand, { print: ({ reply }, style) => valueText(reply, style) })
