// Tab completion from the command registry and the running actors.
import { remotePaths, nodeNames } from './remote-completion.ts'
import { gather } from '../../commands/framework/dispatch/gather.ts'
import { info } from '../../commands/built-in/actors/inspect/info.ts'
import { paths } from '../../commands/framework/dispatch/paths.ts'
import { execute } from '../../commands/framework/dispatch/execute.ts'
import { expired, within } from '../../../runtime/time/timeout.ts'
import { optionName, optionWords, parametersOf } from '../../commands/framework/usage.ts'
import { subcommandsOf, resolveCommand, firstWords } from '../../commands/framework/names.ts'
import { tokensOf } from './tokens.ts'
import type { Disk } from '../../../runtime/contracts/disk.ts'
import type { Node } from '../../node.ts'
import type { AnyParameter } from '../../commands/framework/parameters.ts'
import type { Command } from '../../commands/framework/define.ts'
import type { ResolvedCommand } from '../../commands/framework/names.ts'
import type { Token } from './tokens.ts'

/** Maximum suggestions for a value. Commands are always offered in full. */
export const offeredMax = 50
/** How long Tab waits for other threads, in milliseconds. */
const offerMsMax = 200

/** What can be typed in the place of `word`, the last one of the line. */
export interface Completion {
  readonly word: string
  readonly offers: readonly string[]
}

export interface CompletionSources {
  readonly node: Node
  readonly disk: Disk
  readonly commands: readonly Command[]
}

type Named = [name: string, parameter: AnyParameter]

/** Completes a line up to the cursor. Never throws; offers nothing where it cannot help. */
export async function completion(line: string, sources: CompletionSources): Promise<Completion> {
  const tokens = readable(line)
  if (tokens === undefined) return { word: '', offers: [] }
  const last = tokens.at(-1)
  const isNew = last === undefined || last.end < line.length
  const word = isNew ? '' : last.text
  const before = isNew ? tokens : tokens.slice(0, -1)
  const offers = await offersFor(word, before, sources)
  const matching = offers.filter((offer) => offer.startsWith(word))
  const namesCommand = before.length === 0 || before[0]?.text === 'help'
  return { word, offers: namesCommand ? matching : matching.slice(0, offeredMax) }
}

async function offersFor(
  word: string,
  before: readonly Token[],
  sources: CompletionSources,
): Promise<readonly string[]> {
  const { commands } = sources
  const [name] = before
  if (name === undefined) return firstWords(commands)
  if (name.text === 'help') return helpOffers(commands, before)
  const subcommands = before.length === 1 ? subcommandsOf(commands, name.text) : []
  if (subcommands.length > 0 && !word.startsWith('-')) return subcommands.toSorted()
  const call = tryResolve(commands, before)
  if (call === undefined) return []
  const { command, words: given } = call
  if (word.startsWith('-')) return optionsOf(command, given)
  const place = placeOf(command, given)
  return place === undefined ? [] : valuesFor(place.named, word, place.positions, sources)
}

function helpOffers(commands: readonly Command[], before: readonly Token[]): string[] {
  const [, group] = before
  return group === undefined ? firstWords(commands) : subcommandsOf(commands, group.text).toSorted()
}

function tryResolve(
  commands: readonly Command[],
  before: readonly Token[],
): ResolvedCommand<Command, Token> | undefined {
  try {
    return resolveCommand(commands, before)
  } catch {
    return undefined
  }
}

function optionsOf(command: Command, given: readonly Token[]): string[] {
  return [...optionWords(command), '--json', '--help']
    .filter((option) => !given.some(({ text }) => text === option))
    .toSorted()
}

/** Which parameter the next word is for, and the positions before it. */
function placeOf(
  command: Command,
  given: readonly Token[],
): { readonly named: Named; readonly positions: readonly string[] } | undefined {
  const named = parametersOf(command)
  const positions: string[] = []
  for (let at = 0; at < given.length; at++) {
    const text = given[at]?.text ?? ''
    if (!text.startsWith('--')) {
      positions.push(text)
      continue
    }
    const option = named.find(([name, { place }]) => place === 'option' && `--${optionName(name)}` === text)
    if (option === undefined || option[1].kind === 'flag') continue
    if (at === given.length - 1) return { named: option, positions }
    at++
  }
  const next = named.filter(([, { place }]) => place === 'position')[positions.length]
  return next === undefined ? undefined : { named: next, positions }
}

async function valuesFor(
  [, parameter]: Named,
  word: string,
  positions: readonly string[],
  { node, disk }: CompletionSources,
): Promise<readonly string[]> {
  switch (parameter.kind) {
    case 'path':
      return await pathsFrom(node, word)
    case 'node':
      return nodeNames(node, word)
    case 'definition':
      return node.definitions.list().map(({ definition }) => definition.name)
    case 'message':
      return await messagesOf(node, positions[0] ?? '')
    case 'choice':
      return parameter.choices ?? []
    case 'file':
      return filesFrom(disk, word)
    default:
      return []
  }
}

/** Paths of live actors, in whatever thread and node. */
async function pathsFrom(node: Node, word: string): Promise<string[]> {
  const input = { start: word, limit: offeredMax }
  if (node.coordinator === undefined) return paths.run(node, input)
  const signal = new AbortController().signal
  const [{ parts }, remote] = await Promise.all([
    gather(node, paths, { input, signal, ms: offerMsMax }),
    remotePaths(node, word),
  ])
  const found = [...parts.flatMap(({ data }) => data), ...remote]
  return [...new Set(found)].toSorted().slice(0, offeredMax)
}

async function messagesOf(node: Node, path: string): Promise<readonly string[]> {
  const here = node.runtime.cellAt(path)
  if (here !== undefined || node.coordinator === undefined) return here?.definition.messages() ?? []
  const name = node.coordinator.directory.homes.get(path)?.order.definition
  // All threads share the same definitions, so a root needs no remote call.
  if (name !== undefined) return node.definitions.find(name)?.messages() ?? []
  const { clock } = node.runtime.host
  const signal = new AbortController().signal
  const asked = Promise.resolve(execute(node, info, { actor: path }, { signal }))
  const found = await within(clock, { ms: offerMsMax, signal }, asked).catch(() => undefined)
  return found === expired || found === undefined ? [] : found.messages
}

async function filesFrom(disk: Disk, word: string): Promise<string[]> {
  const folder = word.slice(0, word.lastIndexOf('/') + 1)
  const names = await disk.list(folder === '' ? '.' : folder)
  return names.map((name) => `${folder}${name}`)
}

function readable(line: string): Token[] | undefined {
  try {
    return tokensOf(line)
  } catch {
    return undefined
  }
}
