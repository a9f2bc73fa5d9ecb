// The state of the route from this runtime to one remote actor. `RemoteRouter` makes the transitions.
import type { Deadline } from '../../runtime/time/timer-queue.ts'
import type { Link } from '../link/link.ts'
import type { Home } from '../link/record.ts'
import type { RoutedMessage } from './routed-message.ts'

/**
 * `resolving`: looks up the home, with nothing in flight. `open`: sends on one link. `draining`: waits for the
 * acknowledgement of its fence. `closed`: removed from the table.
 */
export type RouteState = 'resolving' | 'open' | 'draining' | 'closed'

export class Route {
  readonly path: string
  state: RouteState = 'resolving'
  /** The last lookup result. */
  home: Home | undefined = undefined
  /** Set while open or draining. */
  link: Link | undefined = undefined
  /** Messages that wait for the route to open. Only `RouteTable` modifies this and `returned`. */
  queue: RoutedMessage[] = []
  /** Messages that came back since the route opened. They are older than the queued ones. */
  returned: RoutedMessage[] = []
  /** Messages sent in total; an input to placement. */
  sent = 0
  /** The value of `sent` when the route last opened. */
  sentBeforeOpen = 0
  /** The value of `sent` that the search for idle routes last saw, and when it first saw it. */
  seenSent = -1
  seenMs = 0
  /** The last local actor that sent since the route opened, and whether there was another. */
  sender: string | undefined = undefined
  hasOtherSenders = false
  /** Whether anything other than an ask was sent since the route opened. */
  hasTells = false
  /** Called when the route has drained, before it resolves again. At most one per key. */
  onDrained: Map<object, () => void> | undefined = undefined
  /** The messages that were queued when the pending lookup started. */
  lookup: readonly RoutedMessage[] | undefined = undefined
  backoff: Deadline | undefined = undefined
  /** Consecutive attempts that delivered nothing, and the different homes that they tried. */
  failedAttempts = 0
  homesTried = 0

  constructor(path: string) {
    this.path = path
  }

  /** The link to send on now. */
  get openLink(): Link | undefined {
    return this.state === 'open' ? this.link : undefined
  }

  /** Messages sent since the route opened. */
  get unconfirmed(): number {
    return this.sent - this.sentBeforeOpen
  }
}
