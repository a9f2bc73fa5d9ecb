// Says where a command that was not found may be.
import { existsSync } from 'node:fs'
import { skippedFamilies } from './family-commands.ts'
import { suggestName } from '../../runtime/suggest-name.ts'

/** The configuration file that `troupe init` writes. */
const projectFile = 'troupe.yaml'

/** @param known the first words of all commands */
export function noteOtherCommands(word: string, known: readonly string[], config: string | undefined): void {
  if (known.includes(word)) return
  if (config === undefined && process.env['TROUPE_CONFIG'] === undefined && existsSync(projectFile))
    process.stderr.write(`The commands of this project's apps need "--config ${projectFile}".\n`)
  const skipped = [...skippedFamilies]
  if (skipped.length > 0 && (skipped.includes(word) || suggestName(word, known) === undefined))
    process.stderr.write(`The commands of ${skipped.join(', ')} need "npm install --include=optional".\n`)
}
