// Gives journal commands access to a running node's journal.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import type { Ref } from '../../../../runtime/definitions/actor.ts'
import type { JournalAdminContext } from '../../../journal/maintenance/admin-context.ts'
import type { ThreadContext } from '../../framework/context.ts'

/** The part of a node that journal commands need. They run in the main thread. */
type JournalOwner = ThreadContext & { find?(path: string): Ref | undefined }

/** @throws {Fault} `journal-missing` */
export function journalAccess(local: JournalOwner, attempt: string): JournalAdminContext {
  const { host } = local.runtime
  const { durability } = host
  if (durability === undefined) throw journalMissing(attempt)
  return {
    journal: durability.journal,
    codec: durability.codec,
    maintenance: local.journalUpkeep,
    clock: host.clock,
    node: local.name,
    cluster: undefined,
    refAt: (path) => refAt(host, path),
    isAlive: (path) => (local.find === undefined ? host.cellAt(path) : local.find(path)) !== undefined,
  }
}

function journalMissing(attempt: string): Fault {
  return new Fault('journal-missing', `Cannot ${attempt}: the node has no journal`, {
    hint: 'Start it with --journal FOLDER, or with the option `journal`.',
  })
}
