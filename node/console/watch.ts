// Console output for `watch`.
import { watch as watchCommand } from '../verbs/watch.ts'
import { withView } from './command.ts'
import { exitText } from './exit-text.ts'
import type { AnyCommand } from './command.ts'

export const watch: AnyCommand = withView(watchCommand, {
  print: ({ exit }, style) => exitText(exit, style),
})
