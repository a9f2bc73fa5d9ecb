// Decides which shards a node may read from its own journal and index, and confirms each such read afterwards.
//
// A node holds its own settled shards, and those of each owner that has given it a grant. A read of them counts only if a
// check of each involved owner, sent after the read has ended, shows two things:
//
// 1. The grant is unchanged. The node was then in sync from before the read until after it, so the read lacks nothing.
// 2. No record that the read may have seen is uncommitted.
//
// A read lease stands in for the first. A read then needs a check only for records that the last one has not confirmed.
//
// One instance belongs to one shard layout. docs/internals/queries.md explains the protocol.
import { pause } from '../../../../runtime/time/pause.ts'
import { within } from '../../../../runtime/time/timeout.ts'
import { ShardSet } from '../plan/shard-set.ts'
import { MirroredOwner } from './mirrored-owner.ts'
import { OwnRecords } from './own-records.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { CommitReads, StreamScope } from '../../../cluster/mirrors/commit-status/commit-reads.ts'
import type { MirroredJournal } from '../../../cluster/mirrors/mirrored-journal.ts'
import type { ShardLayout } from './shard-layout.ts'
import type { CopyAnswer, CopyRequest } from './copy-grants.ts'
import type { Unconfirmed } from './mirrored-owner.ts'

/** A read waits this long for a commit, and then asks the owners, whose answers may not depend on that record. */
const commitWaitMs = 50
/** It also waits for this many checks, however long the round trips are. */
const checksMin = 3
const recheckMs = 2
/** A node that cannot read from its copy asks this often whether it may. */
const grantRetryMs = 250

export interface HeldCopiesDeps {
  readonly clock: Clock
  readonly cluster: Cluster
  readonly journal: MirroredJournal
  readonly reads: CommitReads
  readonly layout: ShardLayout
  signatureOf(type: string): string
  /** Resolves after a check of the owner that began after the call. Never rejects. */
  check(member: number): Promise<void>
  /** Whether the layout is still current, no check has failed, and this node has its lease. */
  isCurrent(): boolean
  grantChanged(): void
}

/** What a node holds of one type. It is replaced when any grant changes. */
export interface Holding {
  readonly shards: ShardSet
  /** Includes this node. */
  readonly owners: ReadonlySet<number>
}

export interface LocalRead extends StreamScope {
  readonly holding: Holding
  /** The involved owners whose shards this node can read itself, and those that it must ask. */
  readonly held: readonly number[]
  readonly others: readonly number[]
  /** Whether a commit is late, so that a new read would wait for it in vain. */
  readonly isOverdue: boolean
}

export class HeldCopies {
  readonly #deps: HeldCopiesDeps
  readonly #own: OwnRecords
  readonly #owners = new Map<number, MirroredOwner>()
  readonly #holdings = new Map<string, Holding>()
  /** The types that this node reads. Replaced at each change, so that a check can remember which it has asked about. */
  #types: readonly string[] = []

  constructor(deps: HeldCopiesDeps) {
    this.#deps = deps
    this.#own = new OwnRecords(deps.journal, deps.reads)
  }

  /** Whether some of the type's shards are read from a copy. */
  hasCopies(type: string): boolean {
    return this.#holdingOf(type).owners.size > 1
  }

  /** Call before a read. @returns undefined if an involved shard is not settled */
  plan(type: string, paths: readonly string[] | undefined): LocalRead | undefined {
    const owners = this.#deps.layout.ownersOf(type, paths)
    if (owners === undefined) return undefined
    const holding = this.#holdingOf(type)
    const read = { type, paths, holding, held: [] as number[], others: [] as number[], isOverdue: false }
    for (const member of owners) {
      const isHeld = holding.owners.has(member)
      const isLate = isHeld && this.#isOverdue(read, member)
      if (!isHeld || isLate) this.#askSoon(member)
      read.isOverdue ||= isLate
      if (isHeld) read.held.push(member)
      else read.others.push(member)
    }
    return read
  }

  /** Checks the owners of a read, whose answers bring the rows of their commits. */
  async refresh({ held }: LocalRead): Promise<void> {
    const { cluster, check } = this.#deps
    for (const checked of held.filter((member) => member !== cluster.member).map(check)) await checked
  }

  /** Whether this node's copy of an owner's entities is known to be exactly the committed state now, without a check. */
  isLeased(member: number, scope: StreamScope, end: number = this.#deps.journal.tip): boolean {
    const { cluster, layout } = this.#deps
    const { type, paths } = scope
    const owner = this.#owners.get(member)
    if (owner?.hasLease !== true || !this.#holdingOf(type).owners.has(member)) return false
    // A shard without records has no replica set yet, so nothing makes its first write wait for this node.
    if (cluster.isLeaving || !layout.haveRecords(type, paths)) return false
    return !owner.hasArrivals(type, paths, end) && this.#unconfirmed(scope, member, end).length === 0
  }

  /** The type's shards, if this node has all of them, and a read in this turn would need no confirmation. */
  confirmedShards(type: string): ShardSet | undefined {
    const { cluster, layout } = this.#deps
    const scope = { type, paths: undefined }
    const isConfirmed = layout
      .ownersOf(type, undefined)
      ?.every((member) =>
        member === cluster.member
          ? this.#own.visible(type, undefined).length === 0 && !this.#hasInherited(scope)
          : this.isLeased(member, scope),
      )
    return isConfirmed === true ? this.#holdingOf(type).shards : undefined
  }

  /**
   * Call when the read has ended.
   * @param end no record from this position on has had an effect on its result
   * @returns whether the result is exact, and may be shown
   */
  async confirm(read: LocalRead, end: number = this.#deps.journal.tip): Promise<boolean> {
    const { clock, cluster, check, isCurrent } = this.#deps
    const { type, paths, held, holding } = read
    for (const member of held) invariant(holding.owners.has(member), 'A copy was read without a grant')
    const own = held.includes(cluster.member) ? this.#own.visible(type, paths, end) : []
    const committing = own.length === 0 ? undefined : this.#own.committed(own)
    if (this.#holdings.get(type) !== holding) return false
    if (held.includes(cluster.member) && this.#hasInherited(read)) return false
    let waiting = held.filter((member) => member !== cluster.member && !this.isLeased(member, read, end))
    for (let checks = 1, untilMs = 0; waiting.length > 0; checks++) {
      for (const checked of waiting.map(check)) await checked
      if (!isCurrent() || this.#holdings.get(type) !== holding) return false
      waiting = waiting.filter((member) => this.#unconfirmed(read, member, end).length > 0)
      if (waiting.length === 0) break
      if (checks === 1) untilMs = clock.now() + commitWaitMs
      else if (checks < checksMin || clock.now() < untilMs) await pause(clock, recheckMs)
      else {
        for (const member of waiting)
          for (const record of this.#unconfirmed(read, member, end)) record.isOverdue = true
        return false
      }
    }
    if (committing !== undefined && (await within(clock, { ms: commitWaitMs }, committing)) !== true)
      return false
    return isCurrent()
  }

  /** Call right before a check of another node is sent. @returns undefined if this node is not its mirror */
  ask(member: number): { readonly request: CopyRequest; take(answer: CopyAnswer): void } | undefined {
    const owner = this.#owners.get(member)
    if (owner === undefined) return undefined
    const { request, take } = owner.ask(this.#types)
    return {
      request,
      take: (answer) => {
        if (!take(answer)) return
        this.#holdings.clear()
        this.#deps.grantChanged()
      },
    }
  }

  #holdingOf(type: string): Holding {
    const known = this.#holdings.get(type)
    if (known !== undefined) return known
    const { cluster, layout, signatureOf } = this.#deps
    if (!this.#types.includes(type)) this.#types = [...this.#types, type]
    const owners = new Set([cluster.member])
    for (const [member, owner] of this.#owners)
      if (owner.signatureOf(type) === signatureOf(type)) owners.add(member)
    const shards = new ShardSet([...owners].flatMap((member) => layout.shardsOf(type, member).list))
    const holding = { shards, owners }
    this.#holdings.set(type, holding)
    return holding
  }

  /** The owner's records that a read may have seen, if it has seen none from `end` on. */
  #unconfirmed({ type, paths }: StreamScope, member: number, end: number): Unconfirmed[] {
    const records = this.#owners.get(member)?.unconfirmedOf(type)
    if (records === undefined) return [{ path: undefined, from: 0, isOverdue: false }]
    const found: Unconfirmed[] = []
    for (const record of records.values())
      if (record.from < end && (record.path === undefined || paths?.includes(record.path) !== false))
        found.push(record)
    return found
  }

  /** Inherited records may be uncommitted. A read through the owners commits them. */
  #hasInherited(scope: StreamScope): boolean {
    return !this.#deps.reads.areCommitted(scope)
  }

  #isOverdue(read: LocalRead, member: number): boolean {
    const { clock, cluster } = this.#deps
    if (member === cluster.member)
      return this.#own.ageMs(read.type, read.paths, clock) >= commitWaitMs || this.#hasInherited(read)
    const hasRecords = (this.#owners.get(member)?.unconfirmedOf(read.type)?.size ?? 0) > 0
    return hasRecords && this.#unconfirmed(read, member, Infinity).some(({ isOverdue }) => isOverdue)
  }

  /** Starts a check that brings a grant or a confirmation, because a read from the owners may make none. */
  #askSoon(member: number): void {
    const { clock, cluster, journal, layout, check } = this.#deps
    if (cluster.facts.member(member)?.mirrors.includes(cluster.member) !== true) return
    const owner =
      this.#owners.get(member) ??
      new MirroredOwner({ clock, journal, owns: (path) => layout.ownerOf(path) === member })
    if (owner.askedMs !== undefined && clock.now() - owner.askedMs < grantRetryMs) return
    this.#owners.set(member, owner)
    owner.askedMs = clock.now()
    void check(member)
  }
}
