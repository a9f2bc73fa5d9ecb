// Console output for `kill`.
import { kill as killCommand } from '../verbs/kill.ts'
import { withView } from './command.ts'
import type { AnyCommand } from './command.ts'

export const kill: AnyCommand = withView(killCommand, {
  print: ({ status, restarts }, style) =>
    `${style.status(status)}${restarts === 0 ? '' : `, ${restarts} restart${restarts === 1 ? '' : 's'}`}`,
})
