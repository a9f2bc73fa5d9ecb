// Coordinates a node's journal replication, both as a primary and as a mirror.
import { Replicator, nodeGone } from './replicator.ts'
import { transferRecords } from './transfer-records.ts'
import { claimNext } from './next-claim.ts'
import { ReplicationServer } from './replication-server.ts'
import { decodeReplicationMessage, encodeReplicationMessage } from './replication-protocol.ts'
import { EntityReplication } from './entity-replication.ts'
import { Promotion } from './failover/promotion.ts'
import { idsBelow, Mirror, notOwnerFault } from './mirror.ts'
import { RetainedRecords } from './failover/retained-records.ts'
import { MirrorMonitor } from './mirror-monitor.ts'
import { ReplicaQuery } from './failover/replica-query.ts'
import { ownershipOf } from './ownership.ts'
import { threadEpochs } from '../threads/directory/cluster-directory.ts'
import type { Append, Claim, Journal, JournalRecord } from '../../runtime/contracts/journal.ts'
import type { ClusterChange } from '../../runtime/cluster/state/change.ts'
import type { Mirroring } from './mirrored-journal.ts'
import type { Ownership } from './ownership.ts'
import type { ReplicatorDeps } from './replicator.ts'
import type { MirrorMonitorDeps } from './mirror-monitor.ts'
import type { Settle } from './replica-progress.ts'

/** Default number of mirrors per node. */
export const mirrorsDefault = 1

export interface MirrorsDeps extends Omit<MirrorMonitorDeps, 'mirrors'> {
  /** The local journal. */
  readonly journal: Journal
  /** Returns false under backpressure, and then calls `room` when writable. */
  send(member: number, bytes: Uint8Array, room: () => void): boolean
  /** Read barrier: calls back once all earlier commits are applied locally. */
  catchUp(run: () => void): void
  /** Whether the path belongs to a registered entity type. */
  isEntity(path: string): boolean
}

export class Mirrors implements Mirroring {
  readonly server: ReplicationServer
  readonly promotion: Promotion
  readonly retained: RetainedRecords
  readonly replicaQuery: ReplicaQuery
  readonly entities: EntityReplication
  readonly #deps: MirrorsDeps
  readonly #watch: MirrorMonitor
  readonly #mirrors = new Map<number, Mirror>()
  /** Replicators to move targets that are not mirrors. */
  readonly #moveReplicators = new Map<number, Replicator>()
  #lastNumber = 0
  /** Malformed messages received. */
  malformed = 0
  #isClosed = false

  constructor(deps: MirrorsDeps) {
    this.#deps = deps
    this.promotion = new Promotion(deps)
    this.retained = new RetainedRecords(deps)
    this.replicaQuery = new ReplicaQuery({ ...deps, retained: this.retained })
    this.entities = new EntityReplication({
      ...deps,
      isOwn: (id) => this.#isEntityOf(deps.member(), id),
      isClosed: () => this.#isClosed,
      replicatorFor: (member, id) => this.#replicatorFor(member, id),
      renew: (id) => {
        for (const mirror of this.#mirrors.values()) mirror.resync(id, true)
      },
    })
    this.server = new ReplicationServer({
      journal: deps.journal,
      topOf: (member, id) => this.#ownershipOf(id, member)?.top ?? this.retained.inboundRootOf(id, member),
      // Entities fail over with their shard and need no promotion.
      holds: (member, since, root) =>
        this.#isEntityOf(member, root.top) || this.promotion.hold(member, since, root),
      refused: () => this.malformed++,
    })
    this.#watch = new MirrorMonitor({ ...deps, mirrors: () => this.all })
  }

  /** This node's mirrors according to the local cluster state. */
  get all(): readonly Mirror[] {
    return [...this.#mirrors.values()]
  }

  isWanted(id: string): boolean {
    return this.#deps.count > 0 && this.#ownershipOf(id)?.isShared === true
  }

  announce(append: Append): void {
    for (const { replicator } of this.#mirrors.values()) replicator.announce(append)
  }

  recall(id: string): void {
    for (const { replicator } of this.#mirrors.values()) replicator.recall(id)
  }

  keep(append: Append, settle: Settle): void {
    if (append.kind === 'snapshot') {
      for (const { replicator } of this.#mirrors.values()) replicator.copySnapshot(append)
      settle(undefined)
    } else this.#replicate(append, append, settle)
  }

  async recover(id: string, take: (records: readonly JournalRecord[]) => void): Promise<Claim> {
    const claim = await this.#claim(id, take)
    // Recovery may find unacknowledged records. Replicate them to promotable mirrors before they become visible.
    const ownership = this.#ownershipOf(id)
    const holders =
      ownership === undefined
        ? []
        : this.all.filter((one) => one.holds(ownership.top) && !one.replicator.has(id, claim.seq))
    if (holders.length === 0) return claim
    await new Promise<void>((resolve, reject) => {
      this.#replicate({ id, seq: claim.seq }, undefined, (fault) =>
        fault === undefined ? resolve() : reject(fault),
      )
    })
    return claim
  }

  /** Handles a replication message. */
  take(from: number, bytes: Uint8Array): void {
    const message = decodeReplicationMessage(bytes)
    if (message === undefined) this.malformed++
    else if (message.type === 'opened' || message.type === 'copied' || message.type === 'held')
      for (const replicator of [this.#mirrors.get(from)?.replicator, this.#moveReplicators.get(from)])
        replicator?.take(message)
    else
      void this.server.handle(from, message).then((answer) => {
        if (answer !== undefined) this.#reply(from, encodeReplicationMessage(answer))
      })
  }

  /** Called while a change is applied. */
  changed(change: ClusterChange): void {
    this.promotion.changed(change)
    const own = this.#deps.member()
    if (change.type === 'home-changed') {
      const { top: rootPath, from, to, home } = change
      if (from !== 0 && from !== own) this.server.release(from, rootPath)
      if (from === own) for (const mirror of this.#mirrors.values()) mirror.forget(rootPath)
      if (to === own && home.onLoss === 'follow') this.#sync(rootPath)
      return
    }
    if (change.type === 'shard-changed' && change.to === own && change.from === 0)
      this.entities.onShardsAcquired(own, change.shard)
    if (change.type !== 'member-joined' && change.type !== 'member-changed' && change.type !== 'member-ended')
      return
    if (change.type === 'member-ended') this.#ended(change.member.number)
    if (change.type === 'member-changed' && change.member.number === own) this.#reconcile()
    // This node is no longer a member.
    if (this.#deps.facts().member(own) === undefined) this.renewed()
    // Not while the change is being applied.
    this.#deps.clock.later(() => this.#watch.check())
  }

  /** Called after a snapshot skipped changes. */
  renewed(): void {
    this.promotion.renewed()
    this.#reconcile()
  }

  /**
   * Transfers all current records of a local root and its past and present descendants to a member.
   * @throws {Fault} `node-lost` `journal-fenced` the outcome is unknown · `copies-refused` no progress
   */
  async transfer(rootPath: string, member: number): Promise<void> {
    const { clock, journal } = this.#deps
    // Most journals are empty; do not pause the root for a lookup.
    if (journal.tip === 1) return
    const replicator = this.#replicatorFor(member, rootPath)
    const topOf = (id: string): string | undefined =>
      this.#ownershipOf(id)?.top ?? this.retained.outboundHomeOf(id)?.top
    for await (const id of idsBelow({ journal, topOf }, rootPath))
      await transferRecords(replicator, id, clock)
  }

  /** Sends retained records to the member that respawned a root. @throws {Fault} as `transfer` */
  async sendRetained(rootPath: string, member: number): Promise<void> {
    await this.retained.leave(rootPath, () => this.transfer(rootPath, member))
  }

  /** Called when the fetch of a root's records has finished. */
  onFetched(rootPath: string): void {
    this.retained.arrived(rootPath)
    if (this.#ownershipOf(rootPath)?.isShared === true) this.#sync(rootPath)
  }

  close(): void {
    this.#isClosed = true
    this.#watch.close()
    this.promotion.close()
    this.#drop()
  }

  #sync(rootPath: string): void {
    if (!this.retained.isInbound(rootPath))
      for (const mirror of this.#mirrors.values()) mirror.resync(rootPath)
  }

  #ended(member: number): void {
    this.server.forget(member)
    this.#moveReplicators.get(member)?.close()
    this.#moveReplicators.delete(member)
  }

  #isEntityOf(member: number, id: string): boolean {
    return this.#deps.facts().home(id) === undefined && this.#ownershipOf(id, member)?.top === id
  }

  #ownershipOf(id: string, member: number = this.#deps.member()): Ownership | undefined {
    return ownershipOf(this.#deps.facts(), id, { member, isEntity: this.#deps.isEntity })
  }

  /** Settles once all mirrors have the record; at once if none is assigned. */
  #replicate(record: Pick<Append, 'id' | 'seq'>, append: Append | undefined, settle: Settle): void {
    const rootPath = this.#ownershipOf(record.id)?.top
    if (
      rootPath === undefined ||
      this.#deps.facts().member(this.#deps.member()) === undefined ||
      this.#isClosed
    ) {
      settle(notOwnerFault(record.id))
      return
    }
    let left = this.#mirrors.size
    if (left === 0) settle(undefined)
    let isOver = false
    for (const mirror of this.#mirrors.values())
      mirror.replicate(rootPath, record, {
        append,
        settle: (fault) => {
          left--
          if (isOver || (fault === undefined && left > 0)) return
          isOver = true
          settle(fault)
        },
      })
  }

  /** Reconciles the mirrors with the cluster state. Pending acknowledgements pass to the replacements. */
  #reconcile(): void {
    const self = this.#deps.facts().member(this.#deps.member())
    if (self === undefined) {
      this.#drop()
      return
    }
    const gone = this.all.filter(({ member }) => !self.mirrors.includes(member))
    const come = self.mirrors.filter((member) => !this.#mirrors.has(member))
    for (const { member } of gone) this.#mirrors.delete(member)
    const added = come.map((member) => this.#begin(member))
    for (const [place, mirror] of gone.entries()) this.#handOver(mirror, added[place])
    for (const mirror of added) {
      for (const { top: rootPath, onLoss } of this.#deps.facts().homesOf(self.number))
        if (onLoss === 'follow' && !this.retained.isInbound(rootPath)) mirror.sync(rootPath)
    }
    if (added.length > 0) this.entities.onShardsAcquired(self.number)
  }

  #begin(member: number): Mirror {
    const mirror = new Mirror({
      ...this.#replicatorDeps(member),
      member,
      since: () => this.#deps.facts().member(this.#deps.member())?.mirrorsSince ?? 0,
      topOf: (id) => this.#ownershipOf(id)?.top,
      epochOf: (rootPath) => this.#deps.facts().home(rootPath)?.epoch ?? 0,
    })
    this.#mirrors.set(member, mirror)
    return mirror
  }

  #replicatorFor(member: number, id: string): Replicator {
    const known = this.#mirrors.get(member)?.replicator ?? this.#moveReplicators.get(member)
    if (known !== undefined) return known
    // A request to a former member would never complete.
    if (this.#deps.facts().member(member) === undefined) throw nodeGone(id)
    const replicator = new Replicator(this.#replicatorDeps(member))
    this.#moveReplicators.set(member, replicator)
    return replicator
  }

  #replicatorDeps(member: number): ReplicatorDeps {
    const { clock, journal, send } = this.#deps
    return {
      clock,
      journal,
      nextNumber: () => ++this.#lastNumber,
      send: (bytes, room) => send(member, bytes, room),
      ownerOf: (id) => this.#ownershipOf(id)?.owner ?? this.retained.ownerOf(id, member),
    }
  }

  #handOver(from: Mirror, to: Mirror | undefined): void {
    for (const { id, seq, settle } of from.close()) {
      const rootPath = this.#ownershipOf(id)?.top
      if (rootPath === undefined) settle(notOwnerFault(id))
      else if (to === undefined) settle(undefined)
      else to.replicate(rootPath, { id, seq }, { settle })
    }
  }

  /** Fails all pending acknowledgements after this node's membership ends. */
  #drop(): void {
    const mirrors = this.all
    this.#mirrors.clear()
    for (const replicator of this.#moveReplicators.values()) replicator.close()
    this.#moveReplicators.clear()
    for (const mirror of mirrors) for (const { id, settle } of mirror.close()) settle(notOwnerFault(id))
  }

  #reply(to: number, bytes: Uint8Array): void {
    this.#deps.send(to, bytes, () => this.#reply(to, bytes))
  }

  /**
   * Home epochs increase cluster-wide, and incarnations count up from their home's first epoch. A higher stored
   * epoch comes from a takeover or a previous cluster; a read barrier tells which.
   */
  async #claim(id: string, take: (records: readonly JournalRecord[]) => void): Promise<Claim> {
    const { journal, catchUp } = this.#deps
    const { owner = -1 } = this.#ownershipOf(id) ?? {}
    const first = owner + 1 - threadEpochs
    if (first <= 0) return await journal.recover(id, undefined, take)
    const passed = async (last: number): Promise<void> => {
      if (last < owner) return
      await new Promise<void>((resolve) => catchUp(resolve))
      if (this.#ownershipOf(id) === undefined) throw notOwnerFault(id)
    }
    return await claimNext(journal, { id, first, take, passed })
  }
}
