// The `exit` built-in.
import { builtin } from '../command.ts'
import type { AnyCommand } from '../command.ts'

type ExitInput = Readonly<Record<string, never>>

export const exit: AnyCommand = builtin<ExitInput, object>(
  {
    name: 'exit',
    summary: 'Exit the console and stop all actors gracefully.',
    risk: 'high',
    role: 'admin',
    parameters: {},
    examples: ['exit'],
    run(shell) {
      shell.leave()
      return {}
    },
  },
  { print: () => '' },
)
