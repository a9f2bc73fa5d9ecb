// The `help` built-in.
import { optional, text } from '../../commands/framework/parameters.ts'
import { parametersOf, usageOf } from '../../commands/framework/usage.ts'
import { subcommandsOf, commandNamed, matchSynonym } from '../../commands/framework/names.ts'
import { commandLines, helpPage } from '../../commands/framework/format/help-page.ts'
import { defineCommand } from '../../commands/framework/define.ts'
import type { AnyParameter } from '../../commands/framework/parameters.ts'
import type { AnySignature, CommandMetadata } from '../../commands/framework/signature.ts'
import type { Command } from '../../commands/framework/define.ts'

interface HelpInput {
  readonly command: string | undefined
  readonly act: string | undefined
}

interface Described extends CommandMetadata {
  readonly usage: string
  readonly parameters: Readonly<Record<string, AnyParameter>>
}

interface Helped {
  readonly commands: readonly Described[]
  /** Whether one was asked for. */
  readonly isOne: boolean
}

export const help: Command = defineCommand<HelpInput, Helped>({
  name: 'help',
  summary: "List commands, or show one command's usage.",
  risk: 'low',
  role: 'view',
  parameters: {
    command: optional(text('command name')),
    act: optional(text('subcommand name')),
  },
  examples: ['help', 'help ask', 'help journal', 'help journal ls'],
  runsIn: 'console',
  run({ command, act }, { shell: { commands } }) {
    if (command === undefined) return { commands: commands.map(describe), isOne: false }
    const name = act === undefined ? command : `${command} ${act}`
    const group = subcommandsOf(commands, name).map((one) => commandNamed(commands, `${name} ${one}`))
    // A word may be a command of its own and begin others, as "cluster" does.
    const isOne = commands.some((one) => one.name === name)
    if (group.length > 0 && !isOne) return { commands: group.map(describe), isOne: false }
    const synonym = isOne
      ? undefined
      : matchSynonym(
          commands,
          name.split(' ').map((word) => ({ text: word })),
        )
    const isWhole = synonym?.name.split(' ').length === name.split(' ').length
    return { commands: [describe(isWhole ? synonym : commandNamed(commands, name))], isOne: true }
  },
  view: {
    print({ commands, isOne }, style) {
      const [first] = commands
      if (isOne && first !== undefined) return helpPage(first, style)
      return [
        ...commandLines(commands, style),
        '',
        style.paint('faint', '"help COMMAND" shows details; Tab completes; Ctrl-C cancels; "exit" quits.'),
      ].join('\n')
    },
  },
})

function describe(signature: AnySignature): Described {
  const { name, summary, details, risk, role, examples, parameters } = signature
  return {
    name,
    summary,
    ...(details === undefined ? {} : { details }),
    risk,
    role,
    examples,
    usage: usageOf(signature),
    parameters: Object.fromEntries(parametersOf({ parameters })),
  }
}
