// Console output for `restart`.
import { restart as restartCommand } from '../verbs/restart.ts'
import { withView } from './command.ts'
import type { AnyCommand } from './command.ts'

export const restart: AnyCommand = withView(restartCommand, {
  print: ({ status, restarts }, style) =>
    `${style.status(status)}${restarts === 0 ? '' : `, ${restarts} restart${restarts === 1 ? '' : 's'}`}`,
})
