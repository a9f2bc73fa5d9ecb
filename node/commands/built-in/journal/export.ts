// journal export: writes the records to a file.
import { exportJournal } from '../../../journal/import-export/journal-export.ts'
import { SystemDurableDisk } from '../../../platform/system/system-durable-disk.ts'
import { defineCommand } from '../../framework/define.ts'
import { file, option, text } from '../../framework/parameters.ts'
import { journalAccess } from './journal-access.ts'
import type { Exported } from '../../../journal/import-export/journal-export.ts'
import type { Command } from '../../framework/define.ts'

export interface JournalExportInput {
  readonly file: string
  readonly actor: string | undefined
}

export const journalExport: Command<JournalExportInput, Exported> = defineCommand({
  name: 'journal export',
  summary: 'Export the journal to a new NDJSON file that "journal import" can restore.',
  details:
    'Records appended during the export are not included. Neither are projection checkpoints, because positions are specific to one journal; ' +
    'projections start over after an import.',
  risk: 'medium',
  role: 'admin',
  parameters: {
    file: file('output file; must not exist'),
    actor: option(text('path pattern: * matches within a segment, ** matches any segments')),
  },
  examples: ['journal export ./backup.ndjson', `journal export ./bank.ndjson --actor 'bank/**'`],
  view: async () => (await import('./export.view.ts')).journalExportView,
  run: (input, { node, disk = new SystemDurableDisk(), ...context }) =>
    exportJournal(
      journalAccess(node, 'export the journal'),
      disk,
      { file: input.file, actors: input.actor },
      context,
    ),
})
