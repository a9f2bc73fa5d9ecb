// Maintains one actor-message link per other live member, keyed by member number.
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Link } from '../../../transports/link/link.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { NodeDirectory } from '../../hosting/directory/node-directory.ts'
import type { Endpoint } from '../../hosting/threads/endpoint.ts'
import type { PeerConnection } from './peer-connection.ts'

/** Delay before replacing a session, to avoid a tight loop against a peer that rejects them all. */
export const rebindMs = 250

/** How long the connection to a departed member stays open, so that it receives the confirmation of its leave. */
export const leaveLingerMs = 1_000

/** How long a frozen node waits for remote replies. Most transient partitions are shorter. */
export const frozenCallMsMax = 15_000

export interface MemberLinksDeps {
  readonly clock: Clock
  readonly endpoint: Endpoint
  readonly directory: NodeDirectory
  facts(): ClusterFacts
  /** This node's member number, or 0 if it is not a member. */
  member(): number
  /** Returns the connection to a member's process. */
  connectTo(member: Member): PeerConnection
  /** A new session has replaced one that closed. What was sent on that one, or in between, may be lost. */
  replaced(member: number): void
}

interface MemberLink {
  readonly link: Link
  readonly connection: PeerConnection
  /** The senders that wait for the replacement of a closed session. */
  readonly waiting: (() => void)[]
}

export class MemberLinks {
  readonly #deps: MemberLinksDeps
  readonly #links = new Map<number, MemberLink>()

  /** When this node last held a lease or last failed its pending calls. */
  #actedMs = -Infinity
  #isClosed = false

  constructor(deps: MemberLinksDeps) {
    this.#deps = deps
  }

  get members(): number[] {
    return [...this.#links.keys()]
  }

  connection(member: number): PeerConnection | undefined {
    return this.#links.get(member)?.connection
  }

  /** Sends a replication message. Returns false if that is not possible now, and calls `room` when it may be. */
  sendCopies(member: number, bytes: Uint8Array, room: () => void): boolean {
    const found = this.#links.get(member)
    if (found?.connection.isOver === false) return found.connection.wire.send('copies', bytes, room)
    found?.waiting.push(room)
    return false
  }

  /** Marks subsequent messages as depending on the council log up to `index`. */
  requireIndex(index: number): void {
    for (const { connection } of this.#links.values()) connection.wire.requireIndex(index)
  }

  /** Opens links to new members and closes links to former ones. */
  sync(): void {
    const { facts, member } = this.#deps
    if (member() === 0) return
    const living = new Map([...facts().members()].map((one) => [one.number, one]))
    for (const number of this.members) if (!living.has(number)) this.end(number)
    for (const one of living.values()) this.begin(one)
  }

  begin(member: Member): void {
    const { endpoint, connectTo: talkTo } = this.#deps
    const own = this.#deps.member()
    if (own === 0 || member.number === own || this.#links.has(member.number)) return
    const connection = talkTo(member)
    this.#links.set(member.number, {
      link: endpoint.link(-member.number, connection.wire.wire, connection.bulk),
      connection,
      waiting: [],
    })
  }

  /** Replaces a session that closed while both sides are alive (protocol violation or eviction). */
  lost(connection: PeerConnection): void {
    const { clock, facts, directory } = this.#deps
    const member = this.members.find((number) => this.#links.get(number)?.connection === connection)
    if (member === undefined) return
    // The old link stays registered until then, so a removal in the meantime is handled normally.
    clock.alarm(clock.now() + rebindMs, () => {
      const living = facts().member(member)
      const old = this.#links.get(member)
      if (living === undefined || this.#isClosed || old?.connection !== connection) return
      this.#links.delete(member)
      this.begin(living)
      // Termination notices may have been lost with the session.
      directory.watches.observeAgain(-member)
      this.#deps.replaced(member)
      for (const room of old.waiting) room()
    })
  }

  /** Stops reconnecting, for shutdown. */
  close(): void {
    this.#isClosed = true
  }

  /**
   * Called periodically. Without a quorum no member is removed, so pending calls would never fail: time them out
   * here.
   */
  expireCalls(mayAct: boolean): void {
    const { clock, endpoint } = this.#deps
    if (!mayAct && clock.now() - this.#actedMs < frozenCallMsMax) return
    this.#actedMs = clock.now()
    if (!mayAct) for (const member of this.members) endpoint.failPendingCalls(-member)
  }

  /** Drops all links after this node was removed: its member number is invalid and its view of the others is stale. */
  dropAll(): void {
    for (const [member, { connection }] of this.#links) {
      this.#links.delete(member)
      connection.end()
      this.#deps.directory.watches.parted(-member)
    }
  }

  /**
   * Handles the end of a member: unanswered calls to it fail with an unknown outcome, and watches on its actors are
   * re-evaluated.
   * @param hasLeft whether it left gracefully and is waiting for confirmation
   */
  end(member: number, hasLeft = false): void {
    const { endpoint, directory, clock } = this.#deps
    const connection = this.#links.get(member)?.connection
    this.#links.delete(member)
    // Closes the link at once, so that no message released by this change follows a route to the former member.
    connection?.wire.detachLink()
    endpoint.threadLost(-member)
    if (hasLeft) clock.alarm(clock.now() + leaveLingerMs, () => connection?.end())
    else connection?.end()
    directory.watches.nodeLost(-member)
  }
}
