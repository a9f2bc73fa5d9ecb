// Waits for the messages of actors that are about to leave this runtime, so that they cannot overtake them later.
import { localSenderOf } from './routed-message.ts'
import type { Envelope } from '../../runtime/protocol/envelope.ts'
import type { RemoteRouter, SendObserver } from './remote-router.ts'
import type { Route } from './route.ts'
import type { RoutedMessage } from './routed-message.ts'

export class SenderFence implements SendObserver {
  readonly #router: RemoteRouter
  readonly #isSender: (path: string) => boolean
  /** Routes on which the senders may have messages in flight. */
  readonly #inFlight = new Set<Route>()
  #onSent: (() => void) | undefined = undefined

  constructor(router: RemoteRouter, isSender: (path: string) => boolean) {
    this.#router = router
    this.#isSender = isSender
    for (const route of router.routes.values())
      if (route.sender !== undefined && (route.hasOtherSenders || isSender(route.sender)))
        this.#inFlight.add(route)
    router.observers.add(this)
  }

  sent(route: Route, sender: string): void {
    if (!this.#isSender(sender)) return
    this.#inFlight.add(route)
    this.#onSent?.()
  }

  /** Resolves when the next of the senders' messages leaves its queue. */
  nextSent(): Promise<void> {
    return new Promise((resolve) => (this.#onSent = resolve))
  }

  get hasInFlight(): boolean {
    return this.#inFlight.size > 0
  }

  /** Whether all of the senders' messages are in mailboxes, dead letters or lost. */
  get isClear(): boolean {
    const { waiting } = this.#router.routes
    return !this.hasInFlight && !waiting.values().some(({ queue }) => queue.some(this.#matches))
  }

  /** Drains the routes in use. Messages that come back are sent again, so the caller must check `isClear`. */
  async drain(): Promise<void> {
    await drainAll(this.#router, this.#inFlight, (route) => this.#inFlight.delete(route))
  }

  /** Drains the routes in use and passes on the senders' undelivered tells and asks, in order per receiver. */
  async withdraw(take: (envelope: Envelope) => void): Promise<void> {
    const { routes } = this.#router
    const takeFrom = (route: Route): void => {
      const taken = routes.take(route, (routed) => routed.type === 'message' && this.#matches(routed))
      for (const { envelope } of taken) if (envelope !== undefined) take(envelope)
    }
    for (const route of routes.waiting) if (!this.#inFlight.has(route)) takeFrom(route)
    await drainAll(this.#router, this.#inFlight, takeFrom)
  }

  close(): void {
    this.#router.observers.delete(this)
  }

  readonly #matches = (routed: RoutedMessage): boolean => {
    const sender = localSenderOf(routed)
    return sender !== undefined && this.#isSender(sender)
  }
}

/** Resolves when each route has drained, and calls `drained` at that moment. */
export async function drainAll(
  router: RemoteRouter,
  routes: Iterable<Route>,
  drained?: (route: Route) => void,
): Promise<void> {
  const drainOne = (route: Route): Promise<void> =>
    new Promise((resolve) => {
      const done = (): void => {
        drained?.(route)
        resolve()
      }
      if (route.link === undefined) done()
      else router.whenDrained(route, done, done)
    })
  await Promise.all([...routes].map(drainOne))
}
