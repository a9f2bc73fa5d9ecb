// The main thread's start of a visit: it gives an inactive entity a home, claims its records, and sends both to the worker
// together with the ask. The worker creates the cell and delivers the ask in one step, and returns any message that
// arrives earlier. So every other message is handled after the ask.
import { prepareStart } from '../directory/entity-start.ts'
import { suitsVisit, VisitCounter } from './visit-policy.ts'
import type { Envelope } from '../../../runtime/protocol/envelope.ts'
import type { TakeAsk, Visitor } from '../../../transports/routing/visitor.ts'
import type { EntityStartDeps } from '../directory/entity-start.ts'
import type { ThreadNotifications } from '../thread-rpc/thread-protocol.ts'
import type { Endpoint } from '../threads/endpoint.ts'
import type { EntityTypeRegistry } from '../entities/entity-types.ts'
import type { VisitPolicy } from './visit-policy.ts'

export interface VisitSenderDeps extends EntityStartDeps {
  readonly endpoint: Endpoint
  readonly register: EntityTypeRegistry
  readonly policy: VisitPolicy
}

export class VisitSender implements Visitor {
  readonly #deps: VisitSenderDeps
  readonly #counter: VisitCounter

  constructor(deps: VisitSenderDeps) {
    this.#deps = deps
    this.#counter = new VisitCounter(deps.policy)
  }

  begin(ask: Envelope, take: TakeAsk): void {
    const { endpoint, register, directory, journal } = this.#deps
    const { path } = ask.to
    const kind = directory.homes.get(path) === undefined ? register.find(path) : undefined
    if (journal === undefined || kind === undefined || !suitsVisit(kind, ask)) return
    if (directory.clusterDirectory?.keeps(path) === false) return
    const isInCluster = directory.clusterDirectory !== undefined
    if (!this.#counter.admits(path, endpoint.runtime.host.scheduler.recordMs, isInCluster)) return
    const entry = directory.reserve(path)
    if (entry === undefined) return
    prepareStart(this.#deps, entry, (start) => {
      const link = endpoint.router.links.get(entry.thread)
      // The loss of the worker releases the home and the claim, and the ask then activates the entity elsewhere.
      if (start === undefined || link === undefined || link.isClosed) return
      const carried = take(link) ?? null
      link.controlWithCopy('visit', [path, start, carried] satisfies ThreadNotifications['visit'])
      // Messages that are still on the route wait until the worker reports the entity, or they would come back.
      if (carried !== null) directory.placed(path)
    })
  }
}
