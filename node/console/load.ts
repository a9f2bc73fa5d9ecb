// Console output for `load`.
import { load as loadCommand } from '../verbs/load.ts'
import { withView } from './command.ts'
import type { AnyCommand } from './command.ts'

export const load: AnyCommand = withView(loadCommand, {
  print: ({ definitions }, style) => style.safe(definitions.join(', '), 2_000),
})
