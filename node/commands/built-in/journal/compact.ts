// journal compact: removes obsolete records.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { journalAccess } from './journal-access.ts'
import { defineCommand } from '../../framework/define.ts'
import type { JournalAdminContext } from '../../../journal/maintenance/admin-context.ts'
import type { CompactReport, JournalMaintenance } from '../../../journal/maintenance/maintenance.ts'
import type { Command } from '../../framework/define.ts'
import type { CommandContext } from '../../framework/context.ts'

export type JournalCompactInput = Readonly<Record<string, never>>

export const journalCompact: Command<JournalCompactInput, CompactReport> = defineCommand({
  name: 'journal compact',
  summary: 'Reclaim the space used by forgotten actors and by records older than the retained snapshots.',
  risk: 'high',
  role: 'admin',
  parameters: {},
  examples: ['journal compact'],
  view: async () => (await import('./compact.view.ts')).journalCompactView,
  run: (_input, { node, ...context }) => compactJournal(journalAccess(node, 'compact the journal'), context),
})

/**
 * Also used offline.
 * @throws {Fault} `upkeep-missing`
 */
export async function compactJournal(
  journalAdmin: JournalAdminContext,
  { signal, progress }: CommandContext,
): Promise<CompactReport> {
  const maintenance = requireMaintenance(journalAdmin, 'compact the journal')
  return await maintenance.compact({ erases: true, signal, ...(progress === undefined ? {} : { progress }) })
}

/** @throws {Fault} `upkeep-missing` */
export function requireMaintenance(
  { maintenance }: JournalAdminContext,
  attempt: string,
): JournalMaintenance {
  if (maintenance !== undefined) return maintenance
  throw new Fault('upkeep-missing', `Cannot ${attempt}: not supported by an in-memory journal`, {
    hint: 'Start the node with --journal FOLDER to use a journal on disk.',
  })
}
