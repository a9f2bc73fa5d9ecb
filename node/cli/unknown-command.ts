// Says where a command or a setting that was not found may be.
import { existsSync } from 'node:fs'
import { skippedFamilies } from './family-commands.ts'
import { suggestName } from '../../runtime/suggest-name.ts'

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

function skipsProjectFile(config: unknown): boolean {
  return config === undefined && process.env['TROUPE_CONFIG'] === undefined && existsSync(projectFile)
}
