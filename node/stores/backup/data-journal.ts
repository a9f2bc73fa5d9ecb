// Finds the journal of a data folder, and refuses to begin an empty one beside a misplaced or unfinished copy.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../../runtime/faults/fault.ts'

/** The journal's name until `store migrate --to` has verified it. */
export const unfinishedJournalName = 'journal.unfinished'

/** @throws {Fault} `folder-occupied` */
export function journalOfData(data: string): string {
  const journal = join(data, 'journal')
  const has = (name: string): boolean => existsSync(join(data, name))
  if (has('journal')) return journal
  if (has(unfinishedJournalName))
    throw unusable(
      data,
      'a migration into it has not finished',
      'Run "troupe store migrate --to" again. If the command was killed, give it a new folder.',
    )
  if (has('identity.json') && has('log'))
    throw unusable(
      data,
      'it is a journal folder',
      'A data folder has its journal in DATA/journal. Move or restore the journal there.',
    )
  return journal
}

function unusable(data: string, reason: string, hint: string): Fault {
  return new Fault('folder-occupied', `Cannot use "${data}" as the data folder: ${reason}`, { hint })
}
