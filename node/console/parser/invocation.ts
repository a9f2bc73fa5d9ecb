// Parses a line into a command and its validated input.
import { Fault } from '../../../runtime/faults/fault.ts'
import { inputOf } from '../../commands/framework/input.ts'
import { readArguments } from './arguments.ts'
import { subcommandsOf, resolveCommand, commandNamed } from '../../commands/framework/names.ts'
import type { Command } from '../../commands/framework/define.ts'
import type { Token } from './tokens.ts'

/** A line that can be run. */
export interface Invocation {
  readonly command: Command
  readonly input: unknown
  /** This line's own `--json`. */
  readonly isJson: boolean
  /** It ended in `&`: the prompt does not wait for the stream. */
  readonly isBackground: boolean
}

/**
 * Parses a line. `--help` turns it into a `help` command.
 * @returns undefined for a line without words
 * @throws {Fault} `command-unknown` and those of `readArguments` and `inputOf`
 */
export async function parseInvocation(
  commands: readonly Command[],
  tokens: readonly Token[],
): Promise<Invocation | undefined> {
  const [first, second] = tokens
  if (first === undefined) return undefined
  const isGroup = subcommandsOf(commands, first.text).length > 0
  if (isGroup && (second?.text === '--help' || second?.text === '-h')) return helpOn(commands, first.text)
  const { command, words } = resolveCommand(commands, tokens)
  const isBackground = command.answers === 'stream' && words.at(-1)?.text === '&'
  const { values, isJson, isHelp } = await readArguments(command, isBackground ? words.slice(0, -1) : words)
  if (!isHelp) return { command, input: inputOf(command, values), isJson, isBackground }
  return { ...helpOn(commands, command.name), isJson }
}

function helpOn(commands: readonly Command[], name: string): Invocation {
  return {
    command: commandNamed(commands, 'help'),
    input: { command: name, act: undefined },
    isJson: false,
    isBackground: false,
  }
}

export function faultOf(error: unknown, line: string): Fault {
  return Fault.wrap(error, 'command-failed', `Cannot run "${line}"`)
}
