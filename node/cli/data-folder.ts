// Chooses the data folder of a node that is started for a command, so that no write is discarded and no read is empty by mistake.
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../runtime/fault.ts'
import { matchCommand, matchSynonym } from '../commands/names.ts'
import { builtInCommands } from '../commands/registry.ts'
import { isReadOnly } from '../commands/signature.ts'
import { tokensOf } from '../console/parser/tokens.ts'
import { defaultDataFolder } from '../service/settings.ts'
import type { Command } from '../commands/define.ts'
import type { Settings } from '../service/settings.ts'
import type { SessionOptions } from './target.ts'

/** Returns undefined if a temporary folder will do. @throws {Fault} `data-missing` */
export function dataFolderFor(
  { input, words }: SessionOptions,
  settings: Settings,
  appCommands: readonly Command[],
): string | undefined {
  const data = settings.data ?? settings.cluster
  // Such a node has its records elsewhere.
  if ((settings.journal ?? settings.store) !== undefined) return data
  const commands = [...appCommands, ...builtInCommands]
  const lines = words.length > 0 ? [words] : input.exec.map(tokensOf)
  const named = lines.map((line) => matchCommand(commands, line) ?? matchSynonym(commands, line))
  const [first] = named
  if (first === undefined || words.some(({ text }) => text === '--help' || text === '-h')) return data
  if (data === undefined)
    return words.length > 0 && appCommands.includes(first) && isChange(first) ? defaultDataFolder : undefined
  const onlyReads = named.every((command) => command !== undefined && isReadOnly(command))
  const problem = onlyReads ? problemOf(data, data === settings.cluster) : undefined
  if (problem === undefined) return data
  throw new Fault('data-missing', `Cannot run "${first.name}": the data folder ${data} ${problem}`, {
    hint: 'Check the path. "troupe serve" and commands that change something create the folder.',
  })
}

/** The result of a stream, such as a generated pipeline, is its output. */
function isChange({ answers, risk, http }: Command): boolean {
  return answers === 'once' && (risk === 'high' || (http?.method ?? 'GET') !== 'GET')
}

/** An empty folder was made for this purpose, and a cluster's folder has its certificates before a journal. */
function problemOf(data: string, isCluster: boolean): string | undefined {
  if (!existsSync(data)) return 'does not exist'
  if (isCluster || existsSync(join(data, 'journal'))) return undefined
  return statSync(data).isDirectory() && readdirSync(data).length === 0 ? undefined : 'has no journal'
}
