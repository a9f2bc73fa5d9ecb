// Reacts to cluster state changes: updates links, routes and the address book, and starts takeovers.
import { leaseBoundMs, leaseTimingDefault } from '../../actors/cluster/failure/timing.ts'
import type { AddressBook } from './address-book.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { MemberEnd } from '../../actors/cluster/state/decision.ts'
import type { Bindings } from './bindings.ts'
import type { ClusterChange, HomeCause } from '../../actors/cluster/state/change.ts'
import type { ClusterGuide } from './cluster-guide.ts'
import type { Directory } from './directory.ts'
import type { Ways } from './ways.ts'
import type { EventKind } from '../../runtime/event-log.ts'
import type { Home } from '../../actors/cluster/state/home.ts'
import type { Member } from '../../actors/cluster/state/member.ts'
import type { Peers } from './peers.ts'
import type { PeerId } from '../../runtime/transport.ts'
import type { Shards } from './shards.ts'
import type { Takeovers } from './takeovers.ts'

export interface ReactionParts {
  readonly clock: Clock
  readonly directory: Directory
  readonly bindings: Bindings
  readonly guide: ClusterGuide
  readonly takeovers: Takeovers
  readonly shards: Shards
  readonly ways: Ways
  readonly peers: Peers
  readonly book: AddressBook
  /** This node. */
  readonly peer: PeerId
  /** This node's member number, or 0 if it is not a member. */
  member(): number
  uid(): string
  /** A claim by this node was applied. */
  claimed(home: Home): void
  /** This process was removed from the cluster. */
  expelled(): void
  /** The member list or a member record changed. */
  membersChanged(): void
  note(kind: EventKind, about: Member): void
}

export class Reactions {
  readonly #parts: ReactionParts
  /** Whether a batched membership update is pending. */
  #isLookDue = false

  constructor(parts: ReactionParts) {
    this.#parts = parts
    parts.directory.watch(
      (change) => this.#changed(change),
      () => this.#renewed(),
    )
  }

  /** Until this time, a replaced or revoked process may still hold a lease. */
  #unsureUntilMs = -Infinity

  /**
   * A removed member's lease has expired, and a leaving member stops its actors first. A replaced or revoked member
   * may keep running until its last lease expires.
   */
  #ended(end: MemberEnd): void {
    if (end === 'left' || end === 'removed') return
    const { clock, guide } = this.#parts
    const untilMs = clock.now() + leaseBoundMs(leaseTimingDefault)
    this.#unsureUntilMs = untilMs
    clock.alarm(untilMs, () => {
      if (this.#unsureUntilMs === untilMs) guide.release()
    })
  }

  #changed(change: ClusterChange): void {
    const { guide, peers, shards } = this.#parts
    switch (change.type) {
      case 'member-joined':
      case 'member-changed':
      case 'member-ended':
        this.#memberChanged(change)
        return
      case 'home-changed':
        // The new owner must apply this change before it receives forwarded messages.
        if (change.from === this.#parts.member()) this.#parts.bindings.refersTo(this.#parts.directory.index)
        if (change.to === this.#parts.member() && change.to !== 0) this.#gotHome(change.home, change.cause)
        if (change.to !== 0) this.#parts.ways.moved(change.top)
        guide.changed()
        return
      case 'shard-changed':
        if (change.to === this.#parts.member()) {
          this.#parts.bindings.refersTo(this.#parts.directory.index)
          if (change.from === 0 && this.#parts.clock.now() < this.#unsureUntilMs) guide.hold(change.shard)
        }
        if (change.from === 0) this.#parts.ways.passed(change.shard)
        guide.changed()
        shards.changed()
        return
      case 'setting-changed':
        // The setting may announce an entity type.
        guide.changed()
        return
      case 'load-changed':
      case 'home-settled':
      case 'lease-changed':
      case 'peer-pardoned':
        return
      case 'peer-revoked':
        for (const talk of peers.talks) if (talk.peer === change.peer) talk.end()
    }
  }

  #memberChanged(change: ClusterChange & { readonly member: Member }): void {
    const { bindings, directory, note } = this.#parts
    const { member } = change
    if (change.type === 'member-ended') {
      this.#ended(change.end)
      const isOwn = member.number === this.#parts.member()
      // After a graceful leave this node has no actors, but stays connected while peers still need it.
      if (isOwn && change.end !== 'left') this.#parts.expelled()
      else if (!isOwn) {
        bindings.end(member.number, change.end === 'left')
        note('node-lost', member)
      }
    } else if (this.#parts.member() !== 0) {
      bindings.refersTo(directory.index)
      bindings.begin(member)
      if (change.type === 'member-changed') this.#readdress(member)
      else note('node-joined', member)
    }
    if (change.type === 'member-ended') this.#membersChanged()
    else this.#membersChangedSoon()
  }

  #readdress({ peer, uid, addresses }: Member): void {
    if (uid !== this.#parts.uid()) this.#parts.peers.talkTo({ peer, uid, addresses })
  }

  /** Resyncs everything after a snapshot skipped changes. */
  #renewed(): void {
    const { bindings, directory, takeovers, expelled } = this.#parts
    const own = this.#parts.member()
    // How the previous owners ended is unknown, so wait out their leases.
    const notBeforeMs = this.#parts.clock.now() + leaseBoundMs(leaseTimingDefault)
    if (own !== 0 && directory.facts.member(own) === undefined) expelled()
    bindings.refersTo(directory.index)
    bindings.renew()
    if (own !== 0)
      for (const { top, isSettled } of directory.facts.homesOf(own))
        if (!isSettled) takeovers.add(top, notBeforeMs)
    this.#parts.shards.changed()
    this.#parts.ways.renewed()
    this.#membersChanged()
  }

  /** Batches updates to avoid quadratic work when many nodes join at once. */
  #membersChangedSoon(): void {
    if (this.#isLookDue) return
    this.#isLookDue = true
    this.#parts.clock.later(() => {
      if (this.#isLookDue) this.#membersChanged()
    })
  }

  #membersChanged(): void {
    this.#isLookDue = false

    this.#parts.guide.changed()
    this.#parts.membersChanged()
    this.#keepBook()
  }

  #gotHome(home: Home, cause: HomeCause): void {
    const { bindings, directory, takeovers } = this.#parts
    bindings.refersTo(directory.index)
    if (cause === 'lost' || cause === 'found' || cause === 'taken')
      takeovers.add(home.top, this.#unsureUntilMs)
    else if (cause === 'claimed') this.#parts.claimed(home)
  }

  #keepBook(): void {
    const { directory, book } = this.#parts
    const { facts } = directory
    const others = [...facts.members()].filter(({ peer }) => peer !== this.#parts.peer)
    // Keep former members at the end: they may return, and an operator may want to revoke them by name.
    const former = book.entries.filter(
      ({ peer }) => facts.memberByPeer(peer) === undefined && !facts.isRevoked(peer),
    )
    book.keep([...others.map(({ peer, name, addresses }) => ({ peer, name, addresses })), ...former])
  }
}
