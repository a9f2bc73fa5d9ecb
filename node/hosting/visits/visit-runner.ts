// A worker's side of visits: it starts each entity with its ask, and hands their records to the main thread in one call.
import { closed } from '../../../runtime/cell/cell-flags.ts'
import { outsideOfActors } from '../../../runtime/cell/context.ts'
import { RemoteAddress } from '../../../runtime/contracts/remote-address.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { rejectUndeliverable } from '../../../runtime/messaging/router.ts'
import { Envelope } from '../../../runtime/protocol/envelope.ts'
import { deliverLocally, hostedCell } from '../../../transports/routing/local-delivery.ts'
import { Visit } from './visit.ts'
import { visitBytesMax } from './visit-protocol.ts'
import type { Link } from '../../../transports/link/link.ts'
import type { WorkerDirectory } from '../directory/worker-directory.ts'
import type { JournalClient } from '../thread-rpc/journal/journal-client.ts'
import type { EntityStart, ThreadNotifications } from '../thread-rpc/thread-protocol.ts'
import type { VisitRecord } from './visit-protocol.ts'
import type { VisitDeps } from './visit.ts'

/** Keeps a call far below the size limit of a message. */
const visitsPerCall = 64

export interface VisitRunnerDeps extends Omit<VisitDeps, 'decideSoon'> {
  readonly directory: WorkerDirectory
  readonly durability: VisitDeps['durability'] & { readonly journal: JournalClient }
}

export class VisitRunner {
  readonly #deps: VisitRunnerDeps & VisitDeps
  #undecided: Visit[] = []
  readonly #decideAll = outsideOfActors(() => {
    const visits = this.#undecided
    this.#undecided = []
    while (visits.length > 0) this.#decide(visits.splice(0, visitsPerCall))
  })

  constructor(deps: VisitRunnerDeps) {
    const { clock } = deps.rootHost.endpoint.runtime.host
    const decideSoon = (visit: Visit): void => {
      if (this.#undecided.push(visit) === 1) clock.soon(this.#decideAll)
    }
    this.#deps = { ...deps, decideSoon }
  }

  /** The ask is never returned, since no route would take it back. */
  run(link: Link, [path, start, carried]: ThreadNotifications['visit']): void {
    const { directory, rootHost } = this.#deps
    const home = directory.start(path, start, carried !== null)
    if (carried === null) return
    const { runtime, replyRouter } = rootHost.endpoint
    const { host, guardian } = runtime
    const [name, payload, sender, isFromPeer, id, timeoutMs, chain] = carried
    const [to, from] = [new RemoteAddress(path), sender === null ? undefined : new RemoteAddress(sender)]
    const ask = { thread: link.thread, id, dueMs: link.frameMs + timeoutMs, chain }
    const message = { name, payload, from }
    const cell = hostedCell(host, path)
    if (cell === undefined) {
      const envelope = new Envelope(to, name, payload, from, replyRouter.received(ask, to, message))
      const isStopping = (guardian.flags & closed) !== 0
      return rejectUndeliverable(host, envelope, isStopping ? 'actor-stopped' : 'entity-cooling')
    }
    const visit = new Visit(this.#deps, cell, home, ask, replyRouter.beginAsk(to, message))
    if (!isQuickToLoad(start)) visit.stay()
    const envelope = new Envelope(to, name, payload, from, visit, isFromPeer)
    deliverLocally(host, { type: 'message', to, envelope }, cell)
  }

  #decide(visits: readonly Visit[]): void {
    const handed: (readonly [VisitRecord, Visit])[] = []
    for (const visit of visits) {
      const record = visit.decide()
      if (record !== undefined) handed.push([record, visit])
    }
    if (handed.length > 0) this.#deps.durability.journal.endVisits(handed)
  }
}

function isQuickToLoad({ recovery }: EntityStart): boolean {
  if (recovery === null || Fault.is(recovery)) return false
  return recovery.isAll && (recovery.page?.slab.length ?? 0) <= visitBytesMax
}
