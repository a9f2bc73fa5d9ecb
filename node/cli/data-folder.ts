// Keeps a command that only reads from creating a data folder and reporting its empty state.
import { existsSync } from 'node:fs'
import { Fault } from '../../runtime/fault.ts'
import { loadedApps } from '../apps/app.ts'
import { appModule } from '../apps/apps.ts'
import { matchCommand, matchSynonym } from '../commands/names.ts'
import { builtInCommands } from '../commands/registry.ts'
import { isReadOnly } from '../commands/signature.ts'
import { tokensOf } from '../console/parser/tokens.ts'
import { Definitions } from '../modules/definitions.ts'
import type { Settings } from '../service/settings.ts'
import type { SessionOptions } from './target.ts'

/** @throws {Fault} `data-missing` */
export async function checkDataFolder({ input, words }: SessionOptions, settings: Settings): Promise<void> {
  const { data, app, load } = settings
  // Such a node has its records elsewhere.
  if (data === undefined || (settings.journal ?? settings.store) !== undefined || existsSync(data)) return
  const definitions = new Definitions()
  for (const file of [...load, ...app.map(appModule)]) await definitions.load(file)
  const commands = [...builtInCommands, ...loadedApps(definitions).flatMap(({ spec }) => spec.commands ?? [])]
  const lines = words.length > 0 ? [words] : input.exec.map(tokensOf)
  const named = lines.map((line) => matchCommand(commands, line) ?? matchSynonym(commands, line))
  const onlyReads = named.every((command) => command !== undefined && isReadOnly(command))
  if (named[0] === undefined || !onlyReads) return
  throw new Fault('data-missing', `Cannot run "${named[0].name}": the data folder ${data} does not exist`, {
    hint: 'Check the path. "troupe serve" and commands that change something create the folder.',
  })
}
