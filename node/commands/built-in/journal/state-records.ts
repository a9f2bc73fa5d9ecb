// Reads the records from which an actor's past states can be rebuilt.
import { recordsOf } from '../../../../runtime/durable/state/records-of.ts'
import type { JournalRecord } from '../../../../runtime/contracts/journal.ts'
import type { JournalAdminContext } from '../../../journal/maintenance/admin-context.ts'

/**
 * A copy that lacks an actor's earlier records begins with an `end` record in their place, which has the time of the
 * stored state that follows it. That record is left out, because it would read as a reset to the initial state.
 */
export async function* stateRecords(
  { journal }: Pick<JournalAdminContext, 'journal'>,
  id: string,
): AsyncGenerator<JournalRecord, void, void> {
  let end: JournalRecord | undefined
  for await (const record of recordsOf(journal, id, 1)) {
    if (end !== undefined && (record.kind === 'commit' || record.atMs !== end.atMs)) yield end
    end = record.kind === 'end' ? record : undefined
    if (end === undefined) yield record
  }
  if (end !== undefined) yield end
}
