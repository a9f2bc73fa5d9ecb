// Collects on the main thread all that a worker needs to start an entity without another call.
import { Fault } from '../../../runtime/faults/fault.ts'
import { withTimeout } from '../../../runtime/time/timeout.ts'
import { shutdownMsDefault } from '../../../supervisors/supervision-spec.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { JournalServer } from '../thread-rpc/journal/journal-server.ts'
import type { EntityStart, JournalRecovery } from '../thread-rpc/thread-protocol.ts'
import type { HomeEntry, HomeTable } from './home-table.ts'
import type { NodeDirectory } from './node-directory.ts'

export interface EntityStartDeps {
  readonly directory: NodeDirectory
  /** Undefined on a node without a journal. */
  readonly journal: JournalServer | undefined
  isDurable(entityType: string): boolean
}

/** @param done is called once, possibly at once; with undefined if the entity has lost its home while its records were read */
export function prepareStart(
  { directory, journal, isDurable }: EntityStartDeps,
  entry: HomeEntry,
  done: (start: EntityStart | undefined) => void,
): void {
  const { order, thread, top: id } = entry
  const { version, epoch, idleMs, leavesEarly } = order
  if (journal === undefined || !isDurable(order.definition))
    return done({ version, epoch, idleMs, leavesEarly, recovery: null })
  const unused = journal.claimUnused(thread, id)
  if (unused !== undefined) return done({ version, epoch, idleMs, leavesEarly, recovery: unused })
  const finish = (recovery: JournalRecovery | Fault): void => {
    entry.abandonRecovery = undefined
    if (directory.homes.get(id) === entry) done({ version, epoch, idleMs, leavesEarly, recovery })
    else if (!Fault.is(recovery)) journal.release({ id, epoch: recovery.epoch })
  }
  // V8 would allocate a function literal in the old generation if it were assigned to the field directly.
  const abandon = (): void => done(undefined)
  entry.abandonRecovery = abandon
  journal
    .recover(thread, { id, epoch: null })
    .then(finish, (error: unknown) => finish(Fault.wrap(error, 'call-failed', `Cannot recover "${id}"`)))
}

/** A stopping node gives the entities whose records it is reading the time that their workers would give their starts. */
export async function finishStarts(host: Host, homes: HomeTable): Promise<void> {
  const entries = [...homes.entries()].filter(isRead)
  if (entries.length === 0) return
  const started = entries.map((entry) => new Promise<void>((resolve) => entry.whenSettled(resolve)))
  await withTimeout(host, shutdownMsDefault, Promise.all(started)).catch(() => undefined)
  for (const entry of entries.filter(isRead)) homes.release(entry)
}

function isRead(entry: HomeEntry): boolean {
  return entry.abandonRecovery !== undefined
}
