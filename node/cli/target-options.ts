// Separates the options that select a service from those of the command that they follow.
import { Fault } from '../../runtime/faults/fault.ts'
import { matchCommand, matchSynonym } from '../commands/framework/names.ts'
import { readArguments } from '../console/parser/arguments.ts'
import { program } from '../service/program.ts'
import type { Command } from '../commands/framework/define.ts'
import type { Token } from '../console/parser/tokens.ts'
import type { ProgramInput } from '../service/program.ts'

/** A command line, with the options before the command parsed. */
export interface SessionOptions {
  readonly input: ProgramInput
  readonly isJson: boolean
  /** A single command from the command line; if present, stdin is not read. */
  readonly words: readonly Token[]
  /** The line as it was typed, if options were taken from its words before the command was known. */
  readonly typed?: SessionOptions | undefined
}

/** Options that may also follow the command, unless it has one of the same name. */
const targetOptions = new Set(['url', 'token', 'data', 'config', 'set', 'app'])

/** @throws {Fault} those of `readArguments` */
export async function withTargetOptions(
  options: SessionOptions,
  command: Command | undefined,
): Promise<SessionOptions> {
  const { words, taken } = split(options, command)
  const { values } = await readArguments(program, taken)
  const merged = (key: 'app' | 'set'): string[] => [
    ...options.input[key],
    ...((values[key] ?? []) as string[]),
  ]
  const input = { ...options.input, ...values, app: merged('app'), set: merged('set') }
  return { ...options, words, input, typed: command === undefined ? options : undefined }
}

/**
 * Gives an app's command its options back, now that it is known.
 * @throws {Fault} `argument-invalid` if one of them has already selected the service
 */
export function withOwnOptions(options: SessionOptions, commands: readonly Command[]): SessionOptions {
  const { typed } = options
  const command = matchCommand(commands, options.words) ?? matchSynonym(commands, options.words)
  if (typed === undefined || command === undefined) return options
  const { words } = split(typed, command)
  const used = words
    .filter((word) => !options.words.includes(word))
    .map(nameOf)
    .find((name) => targetOptions.has(name) && (typed.input.url === undefined || name === 'token'))
  if (used === undefined) return { ...options, words }
  throw new Fault('argument-invalid', `Cannot run "${command.name}": --${used} is also an option of troupe`, {
    hint: 'Put the options of troupe before the command. To pass this one on, begin with "troupe --url URL --token TOKEN".',
  })
}

function split(
  { input, words: all }: SessionOptions,
  command: Command | undefined,
): Record<'words' | 'taken', Token[]> {
  const rest = [...all]
  const words: Token[] = []
  const taken: Token[] = []
  for (let token = rest.shift(); token !== undefined; token = rest.shift()) {
    const name = nameOf(token)
    const isRepeated = (name === 'url' || name === 'token') && input[name] !== undefined
    if (token.text === '--') words.push(token, ...rest.splice(0))
    else if (!targetOptions.has(name) || command?.parameters[name]?.place === 'option') words.push(token)
    else if (isRepeated && command === undefined) words.push(token)
    else taken.push(token, ...rest.splice(0, token.text.includes('=') ? 0 : 1))
  }
  return { words, taken }
}

function nameOf({ text }: Token): string {
  return /^--([a-z]+)(=|$)/.exec(text)?.[1] ?? ''
}
