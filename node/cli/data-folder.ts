// Chooses the folders of a node that is started for a command, so that no write is discarded, no read is empty by
// mistake, and only a change creates a folder.
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'
import { isReadOnly } from '../commands/framework/signature.ts'
import { consoleCommands } from '../console/console-commands.ts'
import { parseInvocation } from '../console/parser/invocation.ts'
import { tokensOf } from '../console/parser/tokens.ts'
import { defaultDataFolder } from '../service/settings.ts'
import { runShell } from './shell.ts'
import type { Command } from '../commands/framework/define.ts'
import type { Settings } from '../service/settings.ts'
import type { SessionOptions } from './target.ts'

type Folders = Partial<Pick<Settings, 'data' | 'journal' | 'cluster' | 'store'>>

/**
 * Ends a command line that changes nothing if its folder is missing. Help and wrong lines need no node.
 * @returns the exit code, or undefined if a node should start
 * @throws {Fault} `data-missing`
 */
export async function runWithoutFolder(
  options: SessionOptions,
  folders: Folders,
  appCommands: () => Promise<readonly Command[]>,
): Promise<number | undefined> {
  const problem = problemOf(folders)
  if (problem === undefined) return undefined
  const added = (await appCommands()).filter(({ isHidden }) => isHidden !== true)
  const named = await commandsIn(options, added)
  if (named === undefined || named.some(mayChange)) return undefined
  const [first] = named
  if (first !== undefined)
    throw new Fault('data-missing', `Cannot run "${first.name}": ${problem}`, {
      hint: 'Check the path. "troupe serve" and commands that change something create the folder.',
      details: { command: first.name },
    })
  const builtIn = consoleCommands.filter(
    ({ name, runsIn }) => runsIn !== 'console' && added.every((command) => command.name !== name),
  )
  const code = await runShell(options, { commands: [...builtIn, ...added] }, new AbortController().signal)
  if (code !== 0) process.stderr.write(`Also, ${problem}.\n`)
  return code
}

/** Returns undefined if a temporary folder will do. */
export async function dataFolderFor(
  options: SessionOptions,
  { cluster, data = cluster, journal, store }: Folders,
  appCommands: readonly Command[],
): Promise<string | undefined> {
  const named = await commandsIn(options, appCommands)
  // With a store, a node has its records elsewhere.
  if (data !== undefined) return existsSync(data) || named?.some(mayChange) !== false ? data : undefined
  const [first] = named ?? []
  if ((journal ?? store) !== undefined || options.words.length === 0 || first === undefined) return undefined
  return appCommands.includes(first) && isChange(first) ? defaultDataFolder : undefined
}

/** Whether each line is mistyped, asks for help, or only reads. */
export async function changesNothing(
  options: SessionOptions,
  appCommands: () => Promise<readonly Command[]>,
): Promise<boolean> {
  // The lines of a console come later, and may change anything.
  if (options.words.length === 0 && options.input.exec.length === 0) return false
  const named = (await commandsIn(options, await appCommands())) ?? []
  return named.every((command) => !mayChange(command) && !reworking.has(command.name))
}

/** Leaves out help and the lines that do not parse. Undefined if the lines come from stdin. */
async function commandsIn(
  { input, words }: SessionOptions,
  appCommands: readonly Command[],
): Promise<Command[] | undefined> {
  if (words.length === 0 && input.exec.length === 0) return undefined
  const commands = [...appCommands, ...consoleCommands]
  const parsed = await Promise.allSettled(
    words.length > 0
      ? [parseInvocation(commands, words)]
      : input.exec.map(async (line) => await parseInvocation(commands, tokensOf(line))),
  )
  return parsed
    .flatMap((line) => (line.status === 'fulfilled' ? (line.value?.command ?? []) : []))
    .filter(({ name }) => name !== 'help' && name !== 'exit')
}

const reworking = new Set(['migrate', 'erase', 'tenant erase', 'dead discard', 'journal compact'])
/** Their risk is high, but they only show or rework stored data, and would report success for a new folder. */
const needingData = new Set(['export', 'tenant export', 'sql', 'stuck ls', ...reworking])

/** An app may declare a lower risk for a change that needs no audit. */
function mayChange(command: Command): boolean {
  if (needingData.has(command.name) && consoleCommands.includes(command)) return false
  if (command.risk === 'high') return true
  return !consoleCommands.includes(command) && !isReadOnly({ ...command, risk: 'low' })
}

/** The result of a stream, such as a generated pipeline, is its output. */
function isChange({ answers, risk, http }: Command): boolean {
  return answers === 'once' && (risk === 'high' || (http?.method ?? 'GET') !== 'GET')
}

/** A member of a cluster reads from the other members, so its own journal may be new. */
function problemOf({ data, journal, cluster, store }: Folders): string | undefined {
  if (store !== undefined) return undefined
  const own = data ?? cluster
  if (own !== undefined && !existsSync(own)) return `the data folder ${own} does not exist`
  if (cluster !== undefined) return undefined
  if (journal === undefined)
    return own === undefined || isUsable(own, 'journal') ? undefined : `the data folder ${own} has no journal`
  if (!existsSync(journal)) return `the journal folder ${journal} does not exist`
  return isUsable(journal, 'identity.json') ? undefined : `the folder ${journal} is not a journal`
}

/** An empty folder was made for this purpose. */
function isUsable(folder: string, entry: string): boolean {
  return (
    existsSync(join(folder, entry)) || (statSync(folder).isDirectory() && readdirSync(folder).length === 0)
  )
}
