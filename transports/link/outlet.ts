// The kernel's entry point for sends to remote actors: validates messages and passes them to the router.
import { makeFarOffer } from './far-offer.ts'
import { Road } from './road.ts'
import type { Elsewhere, Watcher } from '../../runtime/elsewhere.ts'
import type { Envelope } from '../../runtime/envelope.ts'
import type { Exit } from '../../runtime/exit.ts'
import type { Far } from '../../runtime/far.ts'
import type { Fault } from '../../runtime/fault.ts'
import type { RoadParts, Roads } from './roads.ts'

export class Outlet implements Elsewhere {
  readonly roads: Roads
  readonly #parts: RoadParts

  constructor(parts: RoadParts, roads: Roads) {
    this.#parts = parts
    this.roads = roads
  }

  tell(to: Far, envelope: Envelope, transfer?: readonly ArrayBuffer[]): void {
    const { road } = to
    if (road instanceof Road && road.isOpen && road.link !== undefined && !road.link.isFull) {
      road.sent++
      this.roads.dispatch.tell(road.link, envelope, transfer)
      return
    }
    this.roads.dispatch.check(envelope)
    this.roads.route({ type: 'message', to, envelope, hops: 0 })
  }

  send(to: Far, envelope: Envelope): void {
    const { road } = to
    // On an open route, the dispatcher validates the payload.
    if (!(road instanceof Road && road.isOpen && road.link !== undefined))
      try {
        this.roads.dispatch.check(envelope)
      } catch (fault) {
        this.roads.dispatch.bury(envelope, 'payload-unencodable', fault as Fault)
        return
      }
    // A message from the mailbox of a moved actor counts as forwarded.
    const via = envelope.via === undefined ? undefined : [...envelope.via, this.#parts.thread]
    this.roads.route({ type: 'message', to, envelope, hops: 0, via })
  }

  offer(to: Far, envelope: Envelope, timeoutMs: number): Promise<void> {
    this.roads.dispatch.check(envelope)
    return makeFarOffer(this.#parts, { to, envelope, timeoutMs }, (offer) =>
      this.roads.route({ type: 'offer', to, offer, hops: 0 }),
    )
  }

  stop(to: Far): void {
    this.roads.route({ type: 'stop', to, hops: 0 })
  }

  kill(to: Far): void {
    this.roads.route({ type: 'kill', to, hops: 0 })
  }

  watch(path: string, watcher: Watcher): () => void {
    return this.#parts.guide.watch(path, watcher)
  }

  ended(path: string, exit: Exit): void {
    this.#parts.guide.ended(path, exit)
  }
}
