// Mirror promotion: when a primary is lost, rehomes its roots to a node that has all their records.
import { batchMax } from '../../../runtime/cluster/commands/command.ts'
import { noEpoch } from '../replication-protocol.ts'
import { pause } from '../../../runtime/scheduling/pause.ts'
import type { CommandResult } from '../../../runtime/cluster/commands/result.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterChange } from '../../../runtime/cluster/state/change.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Command, HomeMark } from '../../../runtime/cluster/commands/command.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'

/** Retry delay for a rehome with an unknown outcome. */
export const promotionRetryMs = 500

export interface PromotionDeps {
  readonly clock: Clock
  facts(): ClusterFacts
  /** This node's number; 0 while it is no member. */
  member(): number
  propose(command: Command): Promise<CommandResult>
}

/** The state tracked for one mirrored member. */
interface MirroredMember {
  /** The view in which its mirrors were set; reports for other views are ignored. */
  since: number
  /** In-sync roots and their home epochs. */
  readonly tops: Map<string, number>
  /**
   * Roots that moved to it, with their previous member. The primary acknowledges nothing until this mirror is in
   * sync, so the previous member has every acknowledged record.
   */
  readonly came: Map<string, number>
}

/** An unassigned root and its failover target. */
interface PendingFailover extends HomeMark {
  readonly to: number
}

export class Promotion {
  readonly #deps: PromotionDeps
  readonly #primaries = new Map<number, MirroredMember>()
  /** The member that just ended, kept while its home changes are delivered. */
  #justEnded: (MirroredMember & { readonly member: number }) | undefined = undefined
  readonly #due = new Map<string, PendingFailover>()
  #isAsking = false
  #isClosed = false

  constructor(deps: PromotionDeps) {
    this.#deps = deps
  }

  /** Number of in-sync roots by member. */
  get counts(): ReadonlyMap<number, number> {
    return new Map([...this.#primaries].map(([member, { tops: rootPaths }]) => [member, rootPaths.size]))
  }

  /** Whether it may take over a root of a member. */
  has(member: number, rootPath: string): boolean {
    return this.#primaries.get(member)?.tops.has(rootPath) === true
  }

  /** Marks a root in sync at a home epoch, or out of sync for `noEpoch`. Returns whether it was accepted as in sync. */
  hold(member: number, since: number, { top: rootPath, epoch }: HomeMark): boolean {
    const primary = this.#primaries.get(member)
    if (epoch === noEpoch) primary?.tops.delete(rootPath)
    const home = this.#deps.facts().home(rootPath)
    if (primary === undefined || primary.since !== since || home?.member !== member || home.epoch !== epoch)
      return false
    primary.tops.set(rootPath, epoch)
    primary.came.delete(rootPath)
    return true
  }

  /** Called while the change is applied. */
  changed(change: ClusterChange): void {
    switch (change.type) {
      case 'member-changed':
        this.#mirrorsOf(change.member)
        return
      case 'member-ended': {
        const { number } = change.member
        this.#justEnded = { ...(this.#primaries.get(number) ?? newMirroredMember(0)), member: number }
        this.#primaries.delete(number)
        return
      }
      case 'home-changed':
        this.#homeChanged(change)
        return
      default:
    }
  }

  /** After a snapshot skipped changes, keeps only the entries whose mirrors and home are unchanged. */
  renewed(): void {
    const facts = this.#deps.facts()
    const isMember = facts.member(this.#deps.member()) !== undefined
    for (const [number, { since, tops: rootPaths, came }] of this.#primaries) {
      if (!isMember || facts.member(number)?.mirrorsSince !== since) this.#primaries.delete(number)
      for (const [rootPath, epoch] of rootPaths)
        if (facts.home(rootPath)?.epoch !== epoch) rootPaths.delete(rootPath)
      came.clear()
    }
    for (const member of facts.members()) this.#mirrorsOf(member)
  }

  close(): void {
    this.#isClosed = true
  }

  #mirrorsOf({
    number,
    mirrors,
    mirrorsSince,
  }: {
    number: number
    mirrors: readonly number[]
    mirrorsSince: number
  }): void {
    const isMirror = mirrors.includes(this.#deps.member())
    const primary = this.#primaries.get(number)
    if (!isMirror) this.#primaries.delete(number)
    else if (primary === undefined) this.#primaries.set(number, newMirroredMember(mirrorsSince))
    else primary.since = mirrorsSince
  }

  #homeChanged({
    top: rootPath,
    from,
    to,
    epoch,
    cause,
    home,
  }: ClusterChange & { readonly type: 'home-changed' }): void {
    this.#due.delete(rootPath)
    if (cause !== 'lost') {
      this.#primaries.get(from)?.tops.delete(rootPath)
      this.#primaries.get(from)?.came.delete(rootPath)
      if (cause === 'moved') this.#primaries.get(to)?.came.set(rootPath, from)
      return
    }
    if (from !== this.#justEnded?.member || to !== 0 || home.onLoss !== 'follow') return
    const successor = this.#justEnded.tops.has(rootPath)
      ? this.#deps.member()
      : this.#justEnded.came.get(rootPath)
    if (successor === undefined) return
    this.#due.set(rootPath, { top: rootPath, epoch, to: successor })
    this.#soon()
  }

  #soon(): void {
    if (this.#isAsking || this.#isClosed) return
    this.#isAsking = true
    // Not while the change is being applied.
    this.#deps.clock.later(() => void this.#proposeAll())
  }

  async #proposeAll(): Promise<void> {
    while (this.#due.size > 0 && !this.#isClosed) {
      const [{ to } = { to: 0 }] = this.#due.values()
      const marks = this.#next(to)
      if (marks.length === 0) continue
      try {
        const answer = await this.#deps.propose({ type: 'rehome', homes: marks, to })
        // Retry each root once on its own, so that one conflict does not block the batch.
        if (answer.type === 'refused' && marks.length > 1) await this.#proposeEach(marks, to)
        for (const { top: rootPath } of marks) this.#due.delete(rootPath)
      } catch {
        await pause(this.#deps.clock, promotionRetryMs)
      }
    }
    this.#isAsking = false
  }

  async #proposeEach(marks: readonly HomeMark[], to: number): Promise<void> {
    for (const { top: rootPath } of marks) {
      const homes = this.#colocatedGroup(rootPath, to).map((home) => ({ top: home.top, epoch: home.epoch }))
      if (homes.length > 0) await this.#deps.propose({ type: 'rehome', homes, to })
    }
  }

  /** The next batch for one member, keeping colocated roots together. Drops roots that cannot move. */
  #next(to: number): HomeMark[] {
    const marks = new Map<string, HomeMark>()
    for (const { top: rootPath, to: successor } of this.#due.values()) {
      if (marks.has(rootPath) || successor !== to) continue
      const group = this.#colocatedGroup(rootPath, to)
      if (group.length === 0 || group.length > batchMax) {
        this.#due.delete(rootPath)
        continue
      }
      if (marks.size + group.length > batchMax) break
      for (const home of group) marks.set(home.top, { top: home.top, epoch: home.epoch })
    }
    return [...marks.values()]
  }

  /** A root's colocated group; empty if any of them must wait, is assigned, or has its records elsewhere. */
  #colocatedGroup(rootPath: string, to: number): Home[] {
    const facts = this.#deps.facts()
    const home = facts.home(rootPath)
    const group = home === undefined ? [] : [home, ...facts.kinOf(rootPath)]
    const isFree = ({ member, onLoss, top: one }: Home): boolean =>
      member === 0 && (onLoss === 'rehome' || this.#due.get(one)?.to === to)
    return group.every(isFree) ? group : []
  }
}

function newMirroredMember(since: number): MirroredMember {
  return { since, tops: new Map(), came: new Map() }
}
