// Console output for `load`.
import { load as loadCommand } from '../verbs/load.ts'
import { answering } from './command.ts'
import type { AnyCommand } from './command.ts'

export const load: AnyCommand = answering(loadCommand, {
  print: ({ definitions }, style) => style.safe(definitions.join(', '), 2_000),
})
