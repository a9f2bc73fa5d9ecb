// The kernel's entry point for sends to remote actors: validates messages and passes them to the router.
import { makeRemoteOffer } from '../rpc/remote-offer.ts'
import { Route } from './route.ts'
import type { Remoting, Watcher } from '../../runtime/contracts/remoting.ts'
import type { Envelope } from '../../runtime/protocol/envelope.ts'
import type { Exit } from '../../runtime/protocol/exit.ts'
import type { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { RemoteRouterDeps, RemoteRouter } from './remote-router.ts'

export class OutboundHandler implements Remoting {
  readonly router: RemoteRouter
  readonly #deps: RemoteRouterDeps

  constructor(deps: RemoteRouterDeps, router: RemoteRouter) {
    this.#deps = deps
    this.router = router
  }

  tell(to: RemoteAddress, envelope: Envelope, transfer?: readonly ArrayBuffer[]): void {
    const { route } = to
    if (route instanceof Route && route.state === 'open' && route.link?.isFull === false) {
      if (!route.hasTells) this.router.routes.noteTell(route)
      this.router.countSent(route, envelope.from?.path)
      this.router.dispatch.tell(route.link, envelope, transfer)
      return
    }
    this.router.dispatch.check(envelope)
    this.router.route({ type: 'message', to, envelope })
  }

  send(to: RemoteAddress, envelope: Envelope): void {
    const routed = { type: 'message', to, envelope } as const
    // On an open route, the dispatcher validates the payload.
    if (!(to.route instanceof Route && to.route.state === 'open'))
      try {
        this.router.dispatch.check(envelope)
      } catch (fault) {
        this.router.dispatch.refuse(routed, 'payload-unencodable', fault as Fault)
        return
      }
    this.router.route(routed)
  }

  offer(to: RemoteAddress, envelope: Envelope, timeoutMs: number): Promise<void> {
    this.router.dispatch.check(envelope)
    return makeRemoteOffer(this.#deps, envelope, timeoutMs, (offer) =>
      this.router.route({ type: 'offer', to, envelope, offer }),
    )
  }

  stop(to: RemoteAddress): void {
    this.router.route({ type: 'stop', to })
  }

  kill(to: RemoteAddress): void {
    this.router.route({ type: 'kill', to })
  }

  watch(path: string, watcher: Watcher): () => void {
    return this.#deps.resolver.watch(path, watcher)
  }

  ended(path: string, exit: Exit): void {
    this.#deps.resolver.ended(path, exit)
  }
}
