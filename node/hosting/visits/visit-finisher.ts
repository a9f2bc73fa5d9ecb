// The main thread's end of visits that have changed their entities. Once a record is durable, it updates the index, releases
// the claim and the home, and answers the ask. Until then the home is `leaving`, so every lookup of the entity waits.
import { Fault } from '../../../runtime/faults/fault.ts'
import { SUPERSEDED } from '../../../runtime/protocol/exit.ts'
import { shutdownMsDefault } from '../../../supervisors/supervision-spec.ts'
import { appendsOf } from '../thread-rpc/journal/record-batch.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { HomeEntry } from '../directory/home-table.ts'
import type { NodeDirectory } from '../directory/node-directory.ts'
import type { JournalServer } from '../thread-rpc/journal/journal-server.ts'
import type { ThreadCalls } from '../thread-rpc/thread-protocol.ts'
import type { Endpoint } from '../threads/endpoint.ts'
import type { EndedVisits, VisitOutcome } from './visit-protocol.ts'

export interface VisitFinisherDeps {
  readonly endpoint: Endpoint
  readonly directory: NodeDirectory
  readonly journal: JournalServer
}

export function finishVisits(
  deps: VisitFinisherDeps,
  thread: number,
  { records, visits }: EndedVisits,
): Promise<ThreadCalls['end-visits']['answer']> {
  const { homes } = deps.directory
  const appends = appendsOf(records)
  const nowMs = deps.endpoint.runtime.host.clock.now()
  const entries = appends.map(({ id }, place) => {
    const entry = homes.get(id)
    if (entry?.thread !== thread || entry.epoch !== visits[place]?.[0]) return undefined
    entry.beginLeaving(nowMs)
    return entry
  })
  return deps.journal.appendAll(appends, (append, place) => {
    const [entry, outcome] = [entries[place], visits[place]?.[1]]
    if (entry === undefined || homes.get(append.id) !== entry) return homeLost(append.id)
    if (outcome) finishVisit(deps, entry, append, outcome)
    return undefined
  })
}

/** A handoff waits for a visit's record as long as it would for that of an active entity. */
export function isVisitOverdue({ leavingSinceMs }: HomeEntry, nowMs: number): boolean {
  return leavingSinceMs !== undefined && nowMs - leavingSinceMs >= shutdownMsDefault
}

function finishVisit(
  { endpoint, directory, journal }: VisitFinisherDeps,
  entry: HomeEntry,
  record: Append,
  [askId, reply, update]: VisitOutcome,
): void {
  if (update !== null) endpoint.runtime.host.durability?.indexer?.update(update, entry.order.version)
  journal.release(record)
  endpoint.replyRouter.take(askId, entry.thread)?.settle(reply)
  directory.gone(entry.home, SUPERSEDED)
}

function homeLost(path: string): Fault {
  return new Fault(
    'handler-abandoned',
    `Cannot confirm a change of "${path}": it has left this node meanwhile`,
    {
      hint: 'Treat the outcome as unknown.',
      outcome: 'unknown',
    },
  )
}
