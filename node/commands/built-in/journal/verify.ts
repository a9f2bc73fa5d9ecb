// journal verify: checks the journal's integrity.
import { journalAccess } from './journal-access.ts'
import { verifyJournal } from '../../../journal/maintenance/verify-journal.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Verified } from '../../../journal/maintenance/verify-journal.ts'
import type { Command } from '../../framework/define.ts'

export type JournalVerifyInput = Readonly<Record<string, never>>

export const journalVerify: Command<JournalVerifyInput, Verified> = defineCommand({
  name: 'journal verify',
  summary: 'Check the whole journal for damage without changing it.',
  details:
    'Exits with code 1 if any data is missing or unreadable. A service then repairs the file if it has a good copy.',
  risk: 'medium',
  role: 'view',
  parameters: {},
  examples: ['journal verify'],
  view: async () => (await import('./verify.view.ts')).journalVerifyView,
  run: (_input, { node, ...context }) => verifyJournal(journalAccess(node, 'verify the journal'), context),
})
