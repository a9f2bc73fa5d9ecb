// Coordinates a node's journal replication, both as a primary and as a mirror.
import { Copier, nodeGone } from './copier.ts'
import { bringCopies } from './bring-copies.ts'
import { claimNext } from './next-claim.ts'
import { CopyDesk } from './copy-desk.ts'
import { decodeCopyLetter, encodeCopyLetter } from './copy-letter.ts'
import { EntityCopies } from './entity-copies.ts'
import { Estate } from './estate.ts'
import { idsBelow, Mirror, notOurs } from './mirror.ts'
import { Legacies } from './legacies.ts'
import { MirrorWatch } from './mirror-watch.ts'
import { Newest } from './newest.ts'
import { spotOf } from './spot.ts'
import { threadEpochs } from '../threads/beyond.ts'
import type { Append, Claim, Journal, JournalRecord } from '../../runtime/journal.ts'
import type { ClusterChange } from '../../actors/cluster/state/change.ts'
import type { Mirroring } from './mirrored-journal.ts'
import type { Spot } from './spot.ts'
import type { CopierParts } from './copier.ts'
import type { MirrorWatchParts } from './mirror-watch.ts'
import type { Settle } from './copy.ts'

/** Default number of mirrors per node. */
export const mirrorsDefault = 1

export interface MirrorsParts extends Omit<MirrorWatchParts, 'mirrors'> {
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
  readonly desk: CopyDesk
  readonly estate: Estate
  readonly legacies: Legacies
  readonly newest: Newest
  readonly entities: EntityCopies
  readonly #parts: MirrorsParts
  readonly #watch: MirrorWatch
  readonly #mirrors = new Map<number, Mirror>()
  /** Replicators to move targets that are not mirrors. */
  readonly #carriers = new Map<number, Copier>()
  #lastNumber = 0
  /** Malformed messages received. */
  malformed = 0
  #isClosed = false

  constructor(parts: MirrorsParts) {
    this.#parts = parts
    this.estate = new Estate(parts)
    this.legacies = new Legacies(parts)
    this.newest = new Newest({ ...parts, legacies: this.legacies })
    this.entities = new EntityCopies({
      ...parts,
      isOwn: (id) => this.#isEntityOf(parts.member(), id),
      isClosed: () => this.#isClosed,
      copierOf: (member, id) => this.#copierOf(member, id),
      renew: (id) => {
        for (const mirror of this.#mirrors.values()) mirror.renew(id, true)
      },
    })
    this.desk = new CopyDesk({
      journal: parts.journal,
      topOf: (member, id) => this.#spotOf(id, member)?.top ?? this.legacies.comesWith(id, member),
      // Entities fail over with their shard and need no promotion.
      holds: (member, since, root) =>
        this.#isEntityOf(member, root.top) || this.estate.hold(member, since, root),
      refused: () => this.malformed++,
    })
    this.#watch = new MirrorWatch({ ...parts, mirrors: () => this.all })
  }

  /** This node's mirrors according to the local cluster state. */
  get all(): readonly Mirror[] {
    return [...this.#mirrors.values()]
  }

  isWanted(id: string): boolean {
    return this.#parts.count > 0 && this.#spotOf(id)?.isShared === true
  }

  announce(append: Append): void {
    for (const { copier } of this.#mirrors.values()) copier.announce(append)
  }

  recall(id: string): void {
    for (const { copier } of this.#mirrors.values()) copier.recall(id)
  }

  keep(append: Append, settle: Settle): void {
    if (append.kind === 'snapshot') {
      for (const { copier } of this.#mirrors.values()) copier.copySnapshot(append)
      settle(undefined)
    } else this.#share(append, append, settle)
  }

  async recover(id: string, take: (records: readonly JournalRecord[]) => void): Promise<Claim> {
    const claim = await this.#claim(id, take)
    // Recovery may find unacknowledged records. Replicate them to promotable mirrors before they become visible.
    const spot = this.#spotOf(id)
    const holders =
      spot === undefined
        ? []
        : this.all.filter((one) => one.holds(spot.top) && !one.copier.has(id, claim.seq))
    if (holders.length === 0) return claim
    await new Promise<void>((resolve, reject) => {
      this.#share({ id, seq: claim.seq }, undefined, (fault) =>
        fault === undefined ? resolve() : reject(fault),
      )
    })
    return claim
  }

  /** Handles a replication message. */
  take(from: number, bytes: Uint8Array): void {
    const letter = decodeCopyLetter(bytes)
    if (letter === undefined) this.malformed++
    else if (letter.type === 'opened' || letter.type === 'copied' || letter.type === 'held')
      for (const copier of [this.#mirrors.get(from)?.copier, this.#carriers.get(from)]) copier?.take(letter)
    else
      void this.desk.answer(from, letter).then((answer) => {
        if (answer !== undefined) this.#reply(from, encodeCopyLetter(answer))
      })
  }

  /** Called while a change is applied. */
  changed(change: ClusterChange): void {
    this.estate.changed(change)
    const own = this.#parts.member()
    if (change.type === 'home-changed') {
      const { top, from, to, home } = change
      if (from !== 0 && from !== own) this.desk.release(from, top)
      if (from === own) for (const mirror of this.#mirrors.values()) mirror.forget(top)
      if (to === own && home.onLoss === 'follow') this.#secure(top)
      return
    }
    if (change.type === 'shard-changed' && change.to === own && change.from === 0)
      this.entities.came(own, change.shard)
    if (change.type !== 'member-joined' && change.type !== 'member-changed' && change.type !== 'member-ended')
      return
    if (change.type === 'member-ended') this.#ended(change.member.number)
    if (change.type === 'member-changed' && change.member.number === own) this.#renew()
    // This node is no longer a member.
    if (this.#parts.facts().member(own) === undefined) this.renewed()
    // Not while the change is being applied.
    this.#parts.clock.later(() => this.#watch.look())
  }

  /** Called after a snapshot skipped changes. */
  renewed(): void {
    this.estate.renewed()
    this.#renew()
  }

  /**
   * Transfers all current records of a local root and its past and present descendants to a member.
   * @throws {Fault} `node-lost` `journal-fenced` the outcome is unknown · `copies-refused` no progress
   */
  async bring(top: string, member: number): Promise<void> {
    const { clock, journal } = this.#parts
    // Most journals are empty; do not pause the root for a lookup.
    if (journal.tip === 1) return
    const copier = this.#copierOf(member, top)
    const topOf = (id: string): string | undefined =>
      this.#spotOf(id)?.top ?? this.legacies.leavesFor(id)?.top
    for await (const id of idsBelow({ journal, topOf }, top)) await bringCopies(copier, id, clock)
  }

  /** Sends retained records to the member that respawned a root. @throws {Fault} as `transfer` */
  async bequeath(top: string, member: number): Promise<void> {
    await this.legacies.leave(top, () => this.bring(top, member))
  }

  /** Called when the fetch of a root's records has finished. */
  inherited(top: string): void {
    this.legacies.arrived(top)
    if (this.#spotOf(top)?.isShared === true) this.#secure(top)
  }

  close(): void {
    this.#isClosed = true
    this.#watch.close()
    this.estate.close()
    this.#drop()
  }

  #secure(top: string): void {
    if (!this.legacies.isComing(top)) for (const mirror of this.#mirrors.values()) mirror.renew(top)
  }

  #ended(member: number): void {
    this.desk.forget(member)
    this.#carriers.get(member)?.close()
    this.#carriers.delete(member)
  }

  #isEntityOf(member: number, id: string): boolean {
    return this.#parts.facts().home(id) === undefined && this.#spotOf(id, member)?.top === id
  }

  #spotOf(id: string, member: number = this.#parts.member()): Spot | undefined {
    return spotOf(this.#parts.facts(), id, { member, isEntity: this.#parts.isEntity })
  }

  /** Settles once all mirrors have the record; at once if none is assigned. */
  #share(record: Pick<Append, 'id' | 'seq'>, append: Append | undefined, settle: Settle): void {
    const top = this.#spotOf(record.id)?.top
    if (
      top === undefined ||
      this.#parts.facts().member(this.#parts.member()) === undefined ||
      this.#isClosed
    ) {
      settle(notOurs(record.id))
      return
    }
    let left = this.#mirrors.size
    if (left === 0) settle(undefined)
    let isOver = false
    for (const mirror of this.#mirrors.values())
      mirror.keep(top, record, {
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
  #renew(): void {
    const self = this.#parts.facts().member(this.#parts.member())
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
      for (const { top, onLoss } of this.#parts.facts().homesOf(self.number))
        if (onLoss === 'follow' && !this.legacies.isComing(top)) mirror.secure(top)
    }
    if (added.length > 0) this.entities.came(self.number)
  }

  #begin(member: number): Mirror {
    const mirror = new Mirror({
      ...this.#copierParts(member),
      member,
      since: () => this.#parts.facts().member(this.#parts.member())?.mirrorsSince ?? 0,
      topOf: (id) => this.#spotOf(id)?.top,
      epochOf: (top) => this.#parts.facts().home(top)?.epoch ?? 0,
    })
    this.#mirrors.set(member, mirror)
    return mirror
  }

  #copierOf(member: number, id: string): Copier {
    const known = this.#mirrors.get(member)?.copier ?? this.#carriers.get(member)
    if (known !== undefined) return known
    // A request to a former member would never complete.
    if (this.#parts.facts().member(member) === undefined) throw nodeGone(id)
    const copier = new Copier(this.#copierParts(member))
    this.#carriers.set(member, copier)
    return copier
  }

  #copierParts(member: number): CopierParts {
    const { clock, journal, send } = this.#parts
    return {
      clock,
      journal,
      nextNumber: () => ++this.#lastNumber,
      send: (bytes, room) => send(member, bytes, room),
      ownerOf: (id) => this.#spotOf(id)?.owner ?? this.legacies.ownerOf(id, member),
    }
  }

  #handOver(from: Mirror, to: Mirror | undefined): void {
    for (const { id, seq, settle } of from.close()) {
      const top = this.#spotOf(id)?.top
      if (top === undefined) settle(notOurs(id))
      else if (to === undefined) settle(undefined)
      else to.keep(top, { id, seq }, { settle })
    }
  }

  /** Fails all pending acknowledgements after this node's membership ends. */
  #drop(): void {
    const mirrors = this.all
    this.#mirrors.clear()
    for (const copier of this.#carriers.values()) copier.close()
    this.#carriers.clear()
    for (const mirror of mirrors) for (const { id, settle } of mirror.close()) settle(notOurs(id))
  }

  #reply(to: number, bytes: Uint8Array): void {
    this.#parts.send(to, bytes, () => this.#reply(to, bytes))
  }

  /**
   * Home epochs increase cluster-wide, and incarnations count up from their home's first epoch. A higher stored
   * epoch comes from a takeover or a previous cluster; a read barrier tells which.
   */
  async #claim(id: string, take: (records: readonly JournalRecord[]) => void): Promise<Claim> {
    const { journal, catchUp } = this.#parts
    const { owner = -1 } = this.#spotOf(id) ?? {}
    const first = owner + 1 - threadEpochs
    if (first <= 0) return await journal.recover(id, undefined, take)
    const passed = async (last: number): Promise<void> => {
      if (last < owner) return
      await new Promise<void>((resolve) => catchUp(resolve))
      if (this.#spotOf(id) === undefined) throw notOurs(id)
    }
    return await claimNext(journal, { id, first, take, passed })
  }
}
