// Says where a command or a setting that was not found may be.
import { existsSync } from 'node:fs'
import { skippedFamilies } from './family-commands.ts'
import { suggestName } from '../../runtime/faults/suggest-name.ts'
import type { SessionOptions } from './target.ts'

/** The configuration file that `troupe init` writes. */
const projectFile = 'troupe.yaml'

/** @param known the first words of all commands */
export function noteOtherCommands(word: string, known: readonly string[], config: string | undefined): void {
  if (known.includes(word)) return
  if (word === 'revert')
    return void process.stderr.write('"revert" needs a running service; name it with --url or --data.\n')
  if (skipsProjectFile(config))
    process.stderr.write(`The commands of this project's apps need "--config ${projectFile}".\n`)
  const skipped = [...skippedFamilies]
  if (skipped.length > 0 && (skipped.includes(word) || suggestName(word, known) === undefined))
    process.stderr.write(`The commands of ${skipped.join(', ')} need "npm install --include=optional".\n`)
}

export function noteProjectFile(config: unknown): void {
  if (skipsProjectFile(config))
    process.stderr.write(`${projectFile} is not read without "--config ${projectFile}".\n`)
}

/** In a project, the answer of an empty node is easily mistaken for that of the project's service. */
export function noteEmptyNode({ input, words }: SessionOptions): void {
  const hasOwnNode = input.load.length > 0 || (input.journal ?? input.cluster) !== undefined
  if (hasOwnNode || words.some(({ text }) => text === '--help' || text === '-h')) return
  const config = process.env['TROUPE_CONFIG'] ?? projectFile
  if (existsSync(config))
    process.stderr.write(`This runs on a new, empty node. To reach your app, add "--config ${config}".\n`)
}

function skipsProjectFile(config: unknown): boolean {
  return config === undefined && process.env['TROUPE_CONFIG'] === undefined && existsSync(projectFile)
}
