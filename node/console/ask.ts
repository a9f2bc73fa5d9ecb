// Console output for `ask`.
import { ask as askCommand } from '../verbs/ask.ts'
import { answering } from './command.ts'
import { valueText } from './value.ts'
import type { AnyCommand } from './command.ts'

export const ask: AnyCommand = answering(askCommand, { print: ({ reply }, style) => valueText(reply, style) })
