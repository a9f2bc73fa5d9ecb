// The `exit` built-in.
import { defineCommand } from '../../commands/framework/define.ts'
import type { Command } from '../../commands/framework/define.ts'

type ExitInput = Readonly<Record<string, never>>

export const exit: Command = defineCommand<ExitInput, object>({
  name: 'exit',
  summary: 'Exit the console and stop all actors gracefully.',
  risk: 'high',
  role: 'admin',
  parameters: {},
  examples: ['exit'],
  runsIn: 'console',
  run(_input, { shell }) {
    shell.leave()
    return {}
  },
  view: { print: () => '' },
})
