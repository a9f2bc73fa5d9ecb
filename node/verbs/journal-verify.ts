// journal verify: checks the journal's integrity.
import { journalAccess } from './archive-of.ts'
import { inMain } from './where.ts'
import { verifyJournal } from '../journal/verification.ts'
import type { Verified } from '../journal/verification.ts'
import type { MainThreadCommand } from './verb.ts'

export type JournalVerifyInput = Readonly<Record<string, never>>

export const journalVerify: MainThreadCommand<JournalVerifyInput, Verified> = {
  name: 'journal verify',
  summary: 'Check the whole journal for damage without changing it.',
  details: 'Exits with code 1 if any data is missing or unreadable.',
  risk: 'medium',
  role: 'view',
  answers: 'once',
  parameters: {},
  examples: ['journal verify'],
  where: () => inMain,
  run: (node, _input, context) => verifyJournal(journalAccess(node, 'verify the journal'), context),
}
