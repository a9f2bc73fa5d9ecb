// Coordinates a node's journal replication, both as an owner and as a mirror.
import { claimNext } from './next-claim.ts'
import { decodeReplicationMessage, encodeReplicationMessage, isResponse } from './replication-protocol.ts'
import { DamagedCopies } from './failover/damaged-copies.ts'
import { fetchRetryMs, RecordFetcher } from './failover/record-fetcher.ts'
import { CommitStatus } from './commit-status/commit-status.ts'
import { JournalRegistration } from './in-sync/journal-registration.ts'
import { actorPages, listActors } from './list-records.ts'
import { MirrorMonitor } from './mirror-monitor.ts'
import { notOwnerFault, Ownership } from './ownership.ts'
import { PendingWrites } from './in-sync/pending-writes.ts'
import { ReplicaQuery } from './failover/replica-query.ts'
import { ReplicaSets } from './in-sync/replica-sets.ts'
import { ReplicationServer } from './replication-server.ts'
import { ReplicatorPool } from './replicator-pool.ts'
import { sendRecords } from './failover/send-records.ts'
import { transferRecords } from './transfer-records.ts'
import { UpdateQueue } from './in-sync/update-queue.ts'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { holdersOf, shardIn, shardKey } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { HoldMonitor } from './in-sync/hold-monitor.ts'
import { BaselineRenewal } from './catch-up/baseline-renewal.ts'
import { redundancyKey } from '../../../runtime/cluster/state/replicas/redundancy.ts'
import { CopyMonitor } from './in-sync/copy-monitor.ts'
import { StoppedCopies } from './in-sync/stopped-copies.ts'
import type { Append, Claim } from '../../../runtime/contracts/journal.ts'
import type { ClusterChange } from '../../../runtime/cluster/state/change.ts'
import type { CommitReads } from './commit-status/commit-reads.ts'
import type { Erasures } from './erasure/erasures.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'
import type { Mirroring, Take } from './mirrored-journal.ts'
import type { MirrorsDeps, ReplicationContext } from './replication-context.ts'
import type { Settle } from './replica-progress.ts'

/** Default number of mirrors per node. */
export const mirrorsDefault = 1

/** Actors that `accept-loss` lists. */
export const listedActorsMax = 10_000

export class Mirrors implements Mirroring {
  readonly ownership: Ownership
  readonly pool: ReplicatorPool
  readonly sets: ReplicaSets
  readonly fetcher: RecordFetcher
  /** For this folder. All others use `reads`. */
  readonly commitStatus: CommitStatus
  readonly reads: CommitReads
  readonly server: ReplicationServer
  readonly baselines: BaselineRenewal
  readonly copies: CopyMonitor
  /** Set when the mirrors are opened. */
  erasures: Erasures | undefined = undefined
  /** Malformed messages received. */
  malformed = 0
  readonly #context: ReplicationContext
  readonly #registration: JournalRegistration
  readonly #damaged: DamagedCopies
  readonly #monitor: MirrorMonitor
  readonly #hold: HoldMonitor
  readonly #writes: PendingWrites
  readonly #stopped: StoppedCopies
  /** The claim epochs of the actors that are running here. */
  readonly #running = new Map<string, number>()
  /** By actor, the epoch of a record that only mirrors may have. Later claims must be above it. */
  readonly #recalled = new Map<string, number>()
  #dueReview: 'shards' | 'all' | undefined = undefined
  #isClosed = false

  constructor(deps: MirrorsDeps) {
    const member = (): number => (this.#isClosed ? 0 : deps.member())
    const ownership = new Ownership({ ...deps, member })
    this.ownership = ownership
    this.#context = { ...deps, member, ownership, isClosed: () => this.#isClosed }
    this.pool = new ReplicatorPool(this.#context, (peer) => ({
      ownerOf: (id) => ownership.ofActor(id)?.lastEpoch,
      isInSync: (id) => this.sets.has(ownership.keyOf(id) ?? '', peer),
      keepsNewer: (id) => !this.#running.has(id) && this.sets.hasStopped(id, peer),
      beforeReset: (id, isDiverged) => this.sets.exclude(peer, id, isDiverged),
      damaged: (id) => void this.replaceDamaged([id]),
    }))
    this.commitStatus = new CommitStatus({
      ...this.#context,
      commit: async (id, seq) => {
        await this.#commitStored(id, seq)
        if (!this.#running.has(id)) this.#forget(id)
      },
    })
    this.reads = this.commitStatus
    const shared = {
      ...this.#context,
      commitStatus: this.commitStatus,
      pool: this.pool,
      updates: new UpdateQueue(this.#context),
      query: new ReplicaQuery(this.#context),
    }
    this.sets = new ReplicaSets({
      ...shared,
      isLate: (peer) => this.#monitor.late.has(peer),
      canHaveMirror: (self) => this.#monitor.choose(self).length > 0,
      quorumChanged: () => this.#writes.review(),
    })
    this.#writes = new PendingWrites({ ...shared, sets: this.sets })
    this.fetcher = new RecordFetcher({
      ...shared,
      sets: this.sets,
      fetchEnded: (peer, key) => this.server.release(peer, key),
      isFreeOfErased: async (rootPath) => (await this.erasures?.isFreeOfErased(rootPath)) !== false,
    })
    this.#stopped = new StoppedCopies({ ...shared, fetcher: this.fetcher })
    this.server = this.#createServer()
    this.#registration = new JournalRegistration(shared)
    this.#damaged = new DamagedCopies(shared)
    this.#hold = new HoldMonitor(shared)
    this.baselines = new BaselineRenewal(shared)
    this.copies = new CopyMonitor(shared)
    this.#monitor = new MirrorMonitor({
      ...shared,
      latenessChanged: () => this.sets.reviewAll(),
      ticked: () => {
        // The number of voters changes without an event, and a write may wait for a mirror because of it.
        if (deps.facts().member(member())?.mirrors.length === 0) this.#writes.review()
        void this.#hold.check()
        this.baselines.check(this.sets.runner.copied)
        this.copies.check()
        void this.#stopped.check()
      },
    })
  }

  /** Call after each join, before the member is up. @throws {Fault} `journal-foreign` `name-taken` */
  async joined(): Promise<void> {
    // Responses to the requests of an earlier membership never arrive.
    this.pool.closeAll()
    this.#running.clear()
    await this.#registration.register()
    await this.#damaged.discard()
  }

  /** See `DamagedCopies.replace`. */
  replaceDamaged(ids: readonly string[]): Promise<boolean> {
    return this.#damaged.replace(ids, () => {
      this.#registration.distrust()
      this.#context.rejoin?.(
        new Fault('journal-damaged', `Cannot read the local records of ${ids.length} actors`, {
          hint: 'Check the disk. The node rejoins and gets them from its peers.',
        }),
      )
    })
  }

  /** Whether a durable entity of a local shard can be activated without waiting for records. */
  canActivate(path: string): boolean {
    const { facts, member } = this.#context
    const key = this.ownership.keyOf(path) ?? ''
    return this.sets.has(key, member()) || holdersOf(facts().replicas(key)).length === 0
  }

  isInSync(key: string, member: number): boolean {
    return this.sets.has(key, member)
  }

  /** See `ReadLeases.grant`. */
  grantReadLease(node: string, keys: ReadonlySet<string>): boolean {
    return this.sets.leases.grant(node, keys)
  }

  /** See `BaselineRenewal.matchSoon`. */
  matchSoon(): void {
    this.baselines.matchSoon()
  }

  /** See `CommitStatus.handOver`. */
  handOver(keys: readonly string[]): void {
    this.commitStatus.handOver(keys)
  }

  /** Waits for the records of a root that failed over to this node, for as long as it is assigned here. */
  async awaitRecords({ top, epoch }: Home): Promise<void> {
    const { clock, facts, warn } = this.#context
    if (holdersOf(facts().replicas(top)).length === 0) return
    for (let attempt = 1; this.ownership.ofKey(top)?.epoch === epoch; attempt++) {
      try {
        return await this.fetcher.acquire(top)
      } catch (error) {
        if (attempt === 1) warn(describeThrown(error).message)
        await pause(clock, fetchRetryMs)
      }
    }
  }

  /** Also true after ownership was lost, so that a late write is not acknowledged from the local disk alone. */
  isWanted(id: string): boolean {
    return this.ownership.keyOf(id) !== undefined
  }

  announce(append: Append): void {
    for (const peer of this.#peersOf(append.id)) this.pool.to(peer).announce(append)
  }

  recall({ id, epoch }: Append): void {
    this.#recalled.set(id, epoch)
    this.mayDiffer(id)
    for (const replicator of this.pool.shared.values()) replicator.recall(id)
  }

  mayDiffer(id: string): void {
    const key = this.ownership.keyOf(id) ?? ''
    if (shardIn(key) === undefined) return
    this.commitStatus.apply(key, { type: 'append-failed' })
    this.commitStatus.add(key, id)
  }

  keep(append: Append, settle: Settle): void {
    const { id, seq, kind, epoch } = append
    if (epoch > (this.#recalled.get(id) ?? Infinity)) this.#recalled.delete(id)
    if (kind === 'snapshot') {
      for (const peer of this.#peersOf(id)) this.pool.shared.get(peer)?.copySnapshot(append)
      settle(undefined)
      return
    }
    this.#writes.add({ id, seq, append, settle })
    // The actor has been running since before its unit needed a replica set, as an anonymous root can.
    if (!this.sets.has(this.ownership.keyOf(id) ?? '', this.#context.member())) void this.#acquireForWrite(id)
  }

  async recover(id: string, take: Take): Promise<Claim> {
    const unit = this.ownership.ofActor(id)
    if (unit === undefined && this.isWanted(id)) throw notOwnerFault(id)
    if (unit === undefined) return await this.#context.journal.recover(id, undefined, take)
    await this.fetcher.acquire(id)
    const claim = await this.#claim(id, take)
    // Recovery may find unacknowledged records. They must survive a failover once they have been read.
    if (claim.seq > 0 && this.isWanted(id)) {
      const fault = await this.#commitStored(id, claim.seq)
      if (fault !== undefined) throw fault
      this.commitStatus.delete(id)
    }
    this.#running.set(id, claim.epoch)
    return claim
  }

  released(id: string, epoch: number): void {
    if (this.#running.get(id) !== epoch) return
    this.#running.delete(id)
    this.#forget(id)
  }

  /** Handles a replication message. */
  take(from: number, bytes: Uint8Array): void {
    const message = decodeReplicationMessage(bytes)
    if (message === undefined) this.malformed++
    else if (isResponse(message)) this.pool.take(from, message)
    else
      void this.server.handle(from, message).then((answer) => {
        if (answer !== undefined) this.#reply(from, encodeReplicationMessage(answer))
      })
  }

  /** Called while a change is applied. */
  changed(change: ClusterChange): void {
    this.sets.leases.changed(change)
    this.commitStatus.changed(change)
    if (change.type !== 'load-changed') this.copies.stateChanged()
    if (change.type === 'replicas-changed') this.#stopped.review(change.key)
    if (change.type === 'shard-changed') this.server.releaseFormerOwners(shardKey(change.shard))
    if (change.type === 'home-changed') {
      this.#stopped.review(change.top)
      this.server.release(change.from, change.top)
      if (change.to !== this.#context.member())
        this.server.release(this.fetcher.sourceOf(change.top) ?? 0, change.top)
      if ([change.from, change.to].includes(this.#context.member())) this.sets.review(change.top)
    } else if (change.type === 'shard-changed' || change.type === 'replicas-changed') {
      this.sets.review(change.type === 'shard-changed' ? shardKey(change.shard) : change.key)
      this.#scheduleReview('shards')
    } else if (change.type.startsWith('member-') || change.type === 'journal-registered') this.renewed()
    else if (change.type === 'setting-changed' && change.key === redundancyKey) this.renewed()
  }

  /** Called when membership changes or a snapshot skips changes. */
  renewed(): void {
    this.server.prune((member) => this.#context.facts().member(member) !== undefined)
    for (const { shard } of this.#context.facts().shards()) this.server.releaseFormerOwners(shardKey(shard))
    this.pool.prune()
    this.copies.stateChanged()
    this.#stopped.review()
    this.#scheduleReview('all')
  }

  /**
   * Transfers all current records of a local root and its past and present descendants to a member.
   * @throws {Fault} `node-lost` `journal-fenced` the outcome is unknown · `copies-refused` no progress
   */
  async transfer(rootPath: string, member: number): Promise<void> {
    const { clock, journal, facts } = this.#context
    // Most journals are empty; do not pause the root for a lookup.
    if (journal.tip === 1) return
    // Outdated local records must not replace the target's; it fetches the current ones when it needs them.
    if (holdersOf(facts().replicas(rootPath)).length > 0 && !this.sets.has(rootPath, this.#context.member()))
      return
    for (const id of await listActors(this.#context, [rootPath]))
      await transferRecords(this.pool.to(member), id, clock)
  }

  /** The first entities of these shards that have records here, current or not. */
  async storedActors(keys: readonly string[]): Promise<string[]> {
    const entities = new Set<string>()
    for await (const ids of actorPages(this.#context, keys)) {
      for (const id of ids) entities.add(id.split('/', 2).join('/'))
      if (entities.size > listedActorsMax) break
    }
    return [...entities].toSorted().slice(0, listedActorsMax + 1)
  }

  /** The time of the newest readable local record of these actors, or 0. */
  async lastWriteMs(ids: readonly string[]): Promise<number> {
    const { journal } = this.#context
    let newestMs = 0
    for (const id of ids) {
      const { seq = 0 } = (await journal.head(id).catch(() => undefined)) ?? {}
      const [last] = seq === 0 ? [] : await journal.read(id, seq, 1).catch(() => [])
      newestMs = Math.max(newestMs, last?.atMs ?? 0)
    }
    return newestMs
  }

  /** See `sendRecords`. */
  sendTo(owner: number, keys: readonly string[]): Promise<void> {
    return sendRecords({ ...this.#context, pool: this.pool, sets: this.sets }, keys, owner)
  }

  close(): void {
    this.#isClosed = true
    this.#damaged.close()
    this.#monitor.close()
    this.#registration.close()
    this.pool.closeAll()
    this.#writes.review()
  }

  #createServer(): ReplicationServer {
    const { journal, setAside, facts } = this.#context
    const { ownership } = this
    return new ReplicationServer({
      journal,
      setAside,
      keyOf: (peer, id) => {
        if (this.#damaged.pending.has(id)) return undefined
        const key = ownership.keyOf(id) ?? ''
        const isFetched = this.fetcher.sourceOf(key) === peer && ownership.ofKey(key) !== undefined
        return isFetched || ownership.ofKey(key, peer) !== undefined
          ? key
          : this.fetcher.stoppedRootOf(peer, id)
      },
      unitOf: (peer, id) => ownership.ofActor(id, peer),
      isRunning: (peer, id) => {
        const unit = this.#running.has(id) ? ownership.ofActor(id) : undefined
        if (unit === undefined) return false
        return (
          facts().replicas(unit.key).inSync.length === 0 || this.fetcher.stoppedRootOf(peer, id) !== undefined
        )
      },
      storing: (peer, records, ended) => this.commitStatus.late.storing(peer, records, ended),
      refused: () => this.malformed++,
    })
  }

  /** Waits until the mirrors have a stream up to a stored record. @returns a fault if this node no longer owns it */
  #commitStored(id: string, seq: number): Promise<Error | undefined> {
    return new Promise((settle) => this.#writes.add({ id, seq, settle }))
  }

  #forget(id: string): void {
    for (const replicator of this.pool.shared.values()) replicator.forget(id)
  }

  #peersOf(id: string): readonly number[] {
    const unit = this.ownership.ofActor(id)
    return unit === undefined ? [] : this.sets.quorumOf(unit, true).members
  }

  async #acquireForWrite(id: string): Promise<void> {
    while (this.ownership.ofActor(id) !== undefined) {
      try {
        return await this.fetcher.acquire(id)
      } catch {
        await pause(this.#context.clock, fetchRetryMs)
      }
    }
  }

  /** Deferred, because nothing may be proposed while a change is being applied. */
  #scheduleReview(scope: 'shards' | 'all'): void {
    if (this.#dueReview === undefined) this.#context.clock.later(() => this.#review())
    if (this.#dueReview !== 'all') this.#dueReview = scope
  }

  #review(): void {
    const scope = this.#dueReview
    this.#dueReview = undefined
    void this.fetcher.mergeShards()
    if (scope !== 'all') return
    this.#monitor.check()
    void this.#hold.check()
    this.sets.reviewAll()
    this.#writes.review()
  }

  #reply(to: number, bytes: Uint8Array): void {
    this.#context.send(to, bytes, () => this.#reply(to, bytes))
  }

  /**
   * Home epochs increase cluster-wide, and incarnations count up from their home's first epoch. A higher stored
   * epoch comes from a takeover or a previous cluster; a read barrier tells which.
   */
  async #claim(id: string, take: Take): Promise<Claim> {
    const { journal, catchUp } = this.#context
    const unit = this.ownership.ofActor(id)
    if (unit === undefined) throw notOwnerFault(id)
    const passed = async (last: number): Promise<void> => {
      if (last < unit.lastEpoch) return
      await new Promise<void>((resolve) => catchUp(resolve))
      if (this.ownership.ofActor(id) === undefined) throw notOwnerFault(id)
    }
    const first = Math.max(unit.firstEpoch, (this.#recalled.get(id) ?? 0) + 1)
    return await claimNext(journal, { id, first, take, passed })
  }
}
