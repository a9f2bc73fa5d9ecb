// The kernel's entry point for sends to remote actors: validates messages and passes them to the router.
import { makeRemoteOffer } from '../rpc/remote-offer.ts'
import { Route } from './route.ts'
import type { Remoting, Watcher } from '../../runtime/contracts/remoting.ts'
import type { Envelope } from '../../runtime/messaging/envelope.ts'
import type { Exit } from '../../runtime/lifecycle/exit.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { Fault } from '../../runtime/fault.ts'
import type { RemoteRouterDeps, RemoteRouter } from './remote-router.ts'

export class OutboundHandler implements Remoting {
  readonly router: RemoteRouter
  readonly #deps: RemoteRouterDeps

  constructor(deps: RemoteRouterDeps, router: RemoteRouter) {
    this.#deps = deps
    this.router = router
  }

  tell(to: RemoteAddress, envelope: Envelope, transfer?: readonly ArrayBuffer[]): void {
    const { route: road } = to
    if (road instanceof Route && road.isOpen && road.link !== undefined && !road.link.isFull) {
      road.sent++
      this.router.dispatch.tell(road.link, envelope, transfer)
      return
    }
    this.router.dispatch.check(envelope)
    this.router.route({ type: 'message', to, envelope, hops: 0 })
  }

  send(to: RemoteAddress, envelope: Envelope): void {
    const { route: road } = to
    // On an open route, the dispatcher validates the payload.
    if (!(road instanceof Route && road.isOpen && road.link !== undefined))
      try {
        this.router.dispatch.check(envelope)
      } catch (fault) {
        this.router.dispatch.deadLetter(envelope, 'payload-unencodable', fault as Fault)
        return
      }
    // A message from the mailbox of a moved actor counts as forwarded.
    const via = envelope.via === undefined ? undefined : [...envelope.via, this.#deps.thread]
    this.router.route({ type: 'message', to, envelope, hops: 0, via })
  }

  offer(to: RemoteAddress, envelope: Envelope, timeoutMs: number): Promise<void> {
    this.router.dispatch.check(envelope)
    return makeRemoteOffer(this.#deps, { to, envelope, timeoutMs }, (offer) =>
      this.router.route({ type: 'offer', to, offer, hops: 0 }),
    )
  }

  stop(to: RemoteAddress): void {
    this.router.route({ type: 'stop', to, hops: 0 })
  }

  kill(to: RemoteAddress): void {
    this.router.route({ type: 'kill', to, hops: 0 })
  }

  watch(path: string, watcher: Watcher): () => void {
    return this.#deps.guide.watch(path, watcher)
  }

  ended(path: string, exit: Exit): void {
    this.#deps.guide.ended(path, exit)
  }
}
