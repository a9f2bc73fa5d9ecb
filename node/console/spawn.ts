// Console output for the commands that load, spawn, message and control actors.
import { spawn as spawnCommand } from '../verbs/spawn.ts'
import { withView } from './command.ts'
import type { AnyCommand } from './command.ts'

export const spawn: AnyCommand = withView(spawnCommand, {
  print: ({ path, thread, node }, style) => {
    const where = `${node === undefined ? '' : `  node ${style.safe(node, 120)}`}${thread === undefined ? '' : `  thread ${thread}`}`
    return `${style.safe(path, 600)}${style.paint('faint', where)}`
  },
})
