// journal import: appends the records of an export file.
import { importJournal } from '../../../journal/import-export/journal-import.ts'
import { SystemDurableDisk } from '../../../platform/system/system-durable-disk.ts'
import { defineCommand } from '../../framework/define.ts'
import { file } from '../../framework/parameters.ts'
import { journalAccess } from './journal-access.ts'
import type { Imported } from '../../../journal/import-export/journal-import.ts'
import type { Command } from '../../framework/define.ts'

export interface JournalImportInput {
  readonly file: string
}

export const journalImport: Command<JournalImportInput, Imported> = defineCommand({
  name: 'journal import',
  summary: 'Import an export file; each actor must have no records yet, or a prefix of those in the file.',
  details:
    'The whole file is validated first. Run an interrupted import again to resume it. ' +
    'Actors whose early records were dropped before the export are renumbered from 1.',
  risk: 'high',
  role: 'admin',
  parameters: { file: file('a file written by "journal export"') },
  examples: ['journal import ./backup.ndjson'],
  view: async () => (await import('./import.view.ts')).journalImportView,
  async run(input, { node, disk = new SystemDurableDisk(), ...context }) {
    return await importJournal(journalAccess(node, 'import into the journal'), disk, input.file, context)
  },
})
