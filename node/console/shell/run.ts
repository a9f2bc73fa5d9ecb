// The `run` built-in.
import { file } from '../../commands/framework/parameters.ts'
import { cancelledFault } from '../../../runtime/time/timeout.ts'
import { defineCommand } from '../../commands/framework/define.ts'
import type { Command } from '../../commands/framework/define.ts'

/** Bytes of one script. */
export const scriptBytesMax = 10_000_000

interface RunInput {
  readonly file: string
}

interface Ran {
  readonly file: string
  /** Commands executed, excluding blank lines and comments. */
  readonly lines: number
}

export const run: Command = defineCommand<RunInput, Ran>({
  name: 'run',
  summary: 'Run a script of console commands, stopping at the first failure.',
  details: 'Lines that start with # are comments. "exit" in a script also exits the console.',
  risk: 'high',
  role: 'admin',
  parameters: { file: file('a text file with one command per line') },
  examples: ['run ./demo.troupe'],
  runsIn: 'console',
  async run(input, { shell, signal }) {
    const text = await shell.disk.read(input.file, scriptBytesMax)
    const lines = await shell.runScript(input.file, text.split(/\r\n?|\n/), signal)
    if (signal.aborted) throw cancelledFault()
    return { file: input.file, lines }
  },
  view: { print: () => '' },
})
