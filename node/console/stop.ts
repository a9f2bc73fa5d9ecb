// Console output for `stop`.
import { stop as stopCommand } from '../verbs/stop.ts'
import { withView } from './command.ts'
import { exitText } from './exit-text.ts'
import type { AnyCommand } from './command.ts'

export const stop: AnyCommand = withView(stopCommand, { print: ({ exit }, style) => exitText(exit, style) })
