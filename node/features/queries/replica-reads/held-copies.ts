// Decides which shards a node may read from its own journal and index, and confirms each such read afterwards.
//
// A node holds its own settled shards, and those of each owner that has given it a grant. A read of them counts only if a
// check of each involved owner, sent after the read has ended, shows two things:
//
// 1. The grant is unchanged. The node was then in sync from before the read until after it, so the read lacks nothing.
// 2. No record that the read may have seen is uncommitted.
//
// One instance belongs to one shard layout. docs/internals/queries.md explains the protocol.
import { formatLevels } from '../../../../runtime/format-level.ts'
import { pause } from '../../../../runtime/scheduling/pause.ts'
import { expired, within } from '../../../../runtime/scheduling/timeout.ts'
import { ShardSet } from '../shard-set.ts'
import { MirroredOwner } from './mirrored-owner.ts'
import { OwnRecords } from './own-records.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { MirroredJournal } from '../../../cluster/mirrors/mirrored-journal.ts'
import type { ShardLayout } from '../freshness/shard-layout.ts'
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

/** A read of some or all entities of a type. */
export interface LocalRead {
  readonly type: string
  readonly paths: readonly string[] | undefined
  readonly holding: Holding
  /** The involved owners whose shards this node can read itself, and those that it must ask. */
  readonly held: readonly number[]
  readonly others: readonly number[]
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
    this.#own = new OwnRecords(deps.journal)
  }

  /** Whether some of the type's shards are read from a copy. */
  hasCopies(type: string): boolean {
    return this.#holdingOf(type).owners.size > 1
  }

  /** Call before a read. @returns undefined if an involved shard is not settled, or a commit is overdue */
  plan(type: string, paths: readonly string[] | undefined): LocalRead | undefined {
    const owners = this.#deps.layout.ownersOf(type, paths)
    if (owners === undefined) return undefined
    const holding = this.#holdingOf(type)
    const read = { type, paths, holding, held: [] as number[], others: [] as number[] }
    let isOverdue = false
    for (const member of owners) {
      const isHeld = holding.owners.has(member)
      const isLate = isHeld && this.#isOverdue(read, member)
      if (!isHeld || isLate) this.#askSoon(member)
      isOverdue ||= isLate
      if (isHeld) read.held.push(member)
      else read.others.push(member)
    }
    return isOverdue ? undefined : read
  }

  /** Checks the owners of a read, whose answers bring the rows of their commits. */
  async refresh({ held }: LocalRead): Promise<void> {
    const { cluster, check } = this.#deps
    for (const checked of held.filter((member) => member !== cluster.member).map(check)) await checked
  }

  /** Call when the read has ended. @returns whether its result is exact, and may be shown */
  async confirm(read: LocalRead): Promise<boolean> {
    const { clock, cluster, journal, check, isCurrent } = this.#deps
    const { type, paths, held, holding } = read
    const { tip } = journal
    const own = held.includes(cluster.member) ? this.#own.visible(type, paths) : []
    const committing = own.length === 0 ? undefined : this.#own.committed(own)
    let waiting = held.filter((member) => member !== cluster.member)
    for (let checks = 1, untilMs = 0; waiting.length > 0; checks++) {
      for (const checked of waiting.map(check)) await checked
      if (!isCurrent() || this.#holdings.get(type) !== holding) return false
      waiting = waiting.filter((member) => this.#unconfirmed(read, member, tip).length > 0)
      if (waiting.length === 0) break
      if (checks === 1) untilMs = clock.now() + commitWaitMs
      else if (checks < checksMin || clock.now() < untilMs) await pause(clock, recheckMs)
      else {
        for (const member of waiting)
          for (const record of this.#unconfirmed(read, member, tip)) record.isOverdue = true
        return false
      }
    }
    if (committing !== undefined) {
      const outcome = await within(clock, { ms: commitWaitMs }, committing)
      if (outcome === expired) this.#own.markOverdue(own)
      if (outcome !== true) return false
    }
    return isCurrent()
  }

  /** Call right before a check of another node is sent. @returns undefined if this node is not its mirror */
  ask(member: number): { readonly request: CopyRequest; take(answer: CopyAnswer): void } | undefined {
    const owner = this.#owners.get(member)
    if (owner === undefined) return undefined
    owner.askedMs = this.#deps.clock.now()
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

  /** The owner's records that a read may have seen, if it ended at that tip. */
  #unconfirmed({ type, paths }: LocalRead, member: number, tip: number): Unconfirmed[] {
    const records = this.#owners.get(member)?.unconfirmedOf(type)
    if (records === undefined) return [{ path: undefined, from: 0, isOverdue: false }]
    const found: Unconfirmed[] = []
    for (const record of records.values())
      if (record.from < tip && (record.path === undefined || paths?.includes(record.path) !== false))
        found.push(record)
    return found
  }

  #isOverdue(read: LocalRead, member: number): boolean {
    if (member === this.#deps.cluster.member) return this.#own.hasOverdue(read.type, read.paths)
    const hasRecords = (this.#owners.get(member)?.unconfirmedOf(read.type)?.size ?? 0) > 0
    return hasRecords && this.#unconfirmed(read, member, Infinity).some(({ isOverdue }) => isOverdue)
  }

  /** A read from the owners need not make a check, so nothing else may bring a grant or a confirmation. */
  #askSoon(member: number): void {
    const { clock, cluster, journal, check } = this.#deps
    const { facts } = cluster
    if (facts.formatLevel < formatLevels.replicaReads) return
    if (facts.member(member)?.mirrors.includes(cluster.member) !== true) return
    const owner = this.#owners.get(member) ?? new MirroredOwner(journal)
    if (owner.askedMs !== undefined && clock.now() - owner.askedMs < grantRetryMs) return
    this.#owners.set(member, owner)
    owner.askedMs = clock.now()
    void check(member)
  }
}
