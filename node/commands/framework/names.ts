// Resolves command names, including groups such as `journal ls` and `journal show`.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { suggestName } from '../../../runtime/faults/suggest-name.ts'
import type { AnySignature } from './signature.ts'

type Named = Pick<AnySignature, 'name'>
type Word = { readonly text: string }

/** On a command line, either word of a pair selects a command whose name has the other. */
const synonyms: ReadonlyMap<string, string> = new Map([
  ['ls', 'list'],
  ['list', 'ls'],
  ['remove', 'delete'],
  ['delete', 'remove'],
])

/** The command that a line calls, and the words that are left for it. */
export interface ResolvedCommand<C, W> {
  readonly command: C
  readonly words: readonly W[]
}

/** The command with the longest name that the words begin with. */
export function matchCommand<C extends Named>(commands: readonly C[], words: readonly Word[]): C | undefined {
  const matching = commands.filter(({ name }) =>
    name.split(' ').every((word, index) => words[index]?.text === word),
  )
  return matching.toSorted((a, b) => b.name.length - a.name.length)[0]
}

/** Like `matchCommand`, with a synonym in place of a word. */
export function matchSynonym<C extends Named>(commands: readonly C[], words: readonly Word[]): C | undefined {
  const at = words.findIndex(({ text }) => synonyms.has(text))
  const text = synonyms.get(words[at]?.text ?? '')
  return text === undefined ? undefined : matchCommand(commands, words.with(at, { text }))
}

/** Finds the command at the head of a line. @throws {Fault} `command-unknown` */
export function resolveCommand<C extends Named, W extends Word>(
  commands: readonly C[],
  words: readonly W[],
): ResolvedCommand<C, W> {
  const [first = '', second = ''] = words.map(({ text }) => text)
  const matched = matchCommand(commands, words) ?? matchSynonym(commands, words)
  const command =
    matched ??
    commandNamed(commands, subcommandsOf(commands, first).length > 0 ? `${first} ${second}`.trimEnd() : first)
  const length = matched?.name.split(' ').length ?? 1
  return { command, words: words.slice(length) }
}

/** A group's subcommands in registry order; empty if `first` is not a group. */
export function subcommandsOf(commands: readonly Named[], first: string): string[] {
  return commands.flatMap(({ name }) => (name.startsWith(`${first} `) ? [name.slice(first.length + 1)] : []))
}

/** All first words, each once, sorted. */
export function firstWords(commands: readonly Named[]): string[] {
  return [...new Set(commands.map(({ name }) => name.split(' ', 1)[0] ?? name))].toSorted()
}

/** Finds a command by its whole name. @throws {Fault} `command-unknown` */
export function commandNamed<C extends Named>(commands: readonly C[], name: string): C {
  const found = commands.find((command) => command.name === name)
  if (found !== undefined) return found
  const shown = escapeText(name, 60)
  const subcommands = subcommandsOf(commands, name)
  if (subcommands.length > 0) {
    throw new Fault(
      'command-unknown',
      `Cannot run "${shown}": it requires one of ${subcommands.length} subcommands`,
      {
        hint: `Use one of: ${subcommands.map((act) => `${name} ${act}`).join(', ')}.`,
      },
    )
  }
  const near = suggestName(name, [...commands.map((command) => command.name), ...firstWords(commands)])
  throw new Fault('command-unknown', `Cannot run "${shown}": there is no such command`, {
    hint:
      near === undefined
        ? 'List commands with "help".'
        : `Did you mean "${near}"? List commands with "help".`,
  })
}
