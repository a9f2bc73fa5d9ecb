// Reacts to cluster state changes: updates links, routes and the address book, and starts takeovers.
import { leaseMsDefault } from '../../runtime/cluster/failure/timing.ts'
import { mayOutlast } from '../../runtime/cluster/state/decision.ts'
import { leaseMsOf } from '../../runtime/cluster/state/member.ts'
import type { AddressBook } from './discovery/address-book.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { StaleLeases } from './membership/stale-leases.ts'
import type { MemberLinks } from './peers/member-links.ts'
import type { ClusterChange, HomeCause } from '../../runtime/cluster/state/change.ts'
import type { ClusterResolver } from './roots/cluster-resolver.ts'
import type { StateReplica } from './consensus/state-replica.ts'
import type { RouteInvalidation } from './roots/route-invalidation.ts'
import type { EventKind } from '../../runtime/cell/diagnostics/event-log.ts'
import type { Home } from '../../runtime/cluster/state/home.ts'
import type { Member } from '../../runtime/cluster/state/member.ts'
import type { Peers } from './peers/peers.ts'
import type { PeerId } from '../../runtime/contracts/transport.ts'
import type { ShardHandoff } from '../hosting/shard-handoff/shard-handoff.ts'
import type { Takeovers } from './roots/takeovers.ts'

export interface ChangeHandlersDeps {
  readonly clock: Clock
  readonly directory: StateReplica
  readonly links: MemberLinks
  readonly resolver: ClusterResolver
  readonly takeovers: Takeovers
  readonly staleLeases: StaleLeases
  readonly shards: ShardHandoff
  readonly routes: RouteInvalidation
  readonly peers: Peers
  readonly book: Pick<AddressBook, 'entries' | 'save'>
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

export class ChangeHandlers {
  readonly #deps: ChangeHandlersDeps
  /** Whether a batched membership update is pending. */
  #isUpdatePending = false
  #isRetryPending = false

  constructor(deps: ChangeHandlersDeps) {
    this.#deps = deps
    deps.directory.watch(
      (change) => this.#changed(change),
      () => this.#resync(),
    )
  }

  #changed(change: ClusterChange): void {
    const { resolver: guide, peers, shards } = this.#deps
    switch (change.type) {
      case 'member-joined':
      case 'member-changed':
      case 'member-ended':
        this.#memberChanged(change)
        return
      case 'home-changed':
        // The new owner must apply this change before it receives forwarded messages.
        if (change.from === this.#deps.member()) this.#deps.links.requireIndex(this.#deps.directory.index)
        if (change.to === this.#deps.member() && change.to !== 0) this.#gotHome(change.home, change.cause)
        if (change.to !== 0) this.#deps.routes.rootMoved(change.top)
        guide.changed()
        return
      case 'shard-changed':
        if (change.to === this.#deps.member()) {
          this.#deps.links.requireIndex(this.#deps.directory.index)
          if (change.from === 0 && this.#deps.staleLeases.mayBeValid) guide.hold(change.shard)
        }
        if (change.from === 0) this.#deps.routes.shardMoved(change.shard)
        guide.changed()
        shards.changed()
        return
      case 'replicas-changed':
      case 'journal-registered':
        this.#retryLookupsSoon()
        return
      case 'setting-changed':
        // The setting may announce an entity type.
        guide.changed()
        return
      case 'entity-type-placed':
        // A peer must know the type's group before it gets the first message or record.
        this.#deps.links.requireIndex(this.#deps.directory.index)
        guide.changed()
        return
      case 'load-changed':
      case 'home-settled':
      case 'lease-changed':
      case 'peer-pardoned':
        return
      case 'peer-revoked':
        for (const connection of peers.connections) if (connection.peer === change.peer) connection.end()
    }
  }

  #memberChanged(change: ClusterChange & { readonly member: Member }): void {
    const { links: bindings, directory, note } = this.#deps
    const { member } = change
    if (change.type === 'member-ended') {
      if (mayOutlast(change.end)) this.#deps.staleLeases.add([member.number], leaseMsOf(member))
      const isOwn = member.number === this.#deps.member()
      // After a graceful leave this node has no actors, but stays connected while peers still need it.
      if (isOwn && change.end !== 'left') this.#deps.expelled()
      else if (!isOwn) {
        // A replica that takes over must know of the loss, or it would forward messages to the lost node.
        bindings.requireIndex(directory.index)
        bindings.end(member.number, change.end === 'left')
        // A node that is joining replays the log, whose losses are old.
        if (this.#deps.member() !== 0) note('node-lost', member)
      }
    } else if (this.#deps.member() !== 0) {
      bindings.requireIndex(directory.index)
      bindings.begin(member)
      if (change.type === 'member-changed') this.#readdress(member)
      else note('node-joined', member)
    }
    if (change.type === 'member-ended') this.#membersChanged()
    else this.#membersChangedSoon()
  }

  #readdress({ peer, uid, addresses }: Member): void {
    if (uid !== this.#deps.uid()) this.#deps.peers.connectTo({ peer, uid, addresses })
  }

  /** Resyncs everything after a snapshot skipped changes. */
  #resync(): void {
    const { links: bindings, directory, expelled } = this.#deps
    const own = this.#deps.member()
    if (own !== 0 && directory.facts.member(own) === undefined) expelled()
    bindings.requireIndex(directory.index)
    bindings.sync()
    if (own !== 0) this.#resyncRoots(own)
    this.#deps.shards.changed()
    this.#deps.routes.invalidateAll()
    this.#membersChanged()
  }

  /** When the previous owners ended is unknown, so wait out their leases. */
  #resyncRoots(own: number): void {
    const { facts } = this.#deps.directory
    const unsettled = [...facts.homesOf(own)].filter(({ isSettled }) => !isSettled)
    if (unsettled.length === 0) return
    this.#deps.staleLeases.add(
      facts.ended().flatMap(({ number, end }) => (mayOutlast(end) ? [number] : [])),
      Math.max(leaseMsDefault, ...Array.from(facts.members(), leaseMsOf)),
    )
    for (const { top } of unsettled) this.#takeOver(top)
  }

  #takeOver(rootPath: string): void {
    this.#deps.staleLeases.whenKnown((untilMs) => this.#deps.takeovers.add(rootPath, untilMs))
  }

  /** One command can change hundreds of replica sets. */
  #retryLookupsSoon(): void {
    if (this.#isRetryPending) return
    this.#isRetryPending = true
    this.#deps.clock.later(() => {
      this.#isRetryPending = false
      this.#deps.resolver.changed()
    })
  }

  /** Batches updates to avoid quadratic work when many nodes join at once. */
  #membersChangedSoon(): void {
    if (this.#isUpdatePending) return
    this.#isUpdatePending = true
    this.#deps.clock.later(() => {
      if (this.#isUpdatePending) this.#membersChanged()
    })
  }

  #membersChanged(): void {
    this.#isUpdatePending = false

    this.#deps.resolver.changed()
    this.#deps.membersChanged()
    this.#saveAddressBook()
  }

  #gotHome(home: Home, cause: HomeCause): void {
    const { links: bindings, directory } = this.#deps
    bindings.requireIndex(directory.index)
    if (cause === 'lost' || cause === 'found' || cause === 'taken') this.#takeOver(home.top)
    else if (cause === 'claimed') this.#deps.claimed(home)
  }

  #saveAddressBook(): void {
    const { directory, book } = this.#deps
    const { facts } = directory
    const others = [...facts.members()].filter(({ peer }) => peer !== this.#deps.peer)
    // Keep former members at the end: they may return, and an operator may want to revoke them by name.
    const former = book.entries.filter(
      ({ peer }) => facts.memberByPeer(peer) === undefined && !facts.isRevoked(peer),
    )
    const current = others.map(({ peer, name, addresses }) => ({ peer, name, addresses }))
    book.save(current, former)
  }
}
