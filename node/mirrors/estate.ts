// Mirror promotion: when a primary is lost, rehomes its roots to a node that has all their records.
import { batchMax } from '../../actors/cluster/state/command.ts'
import { noEpoch } from './copy-letter.ts'
import { pause } from '../../runtime/pause.ts'
import type { Answer } from '../../actors/cluster/state/answer.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { ClusterChange } from '../../actors/cluster/state/change.ts'
import type { ClusterFacts } from '../../actors/cluster/state/cluster-facts.ts'
import type { Command, HomeMark } from '../../actors/cluster/state/command.ts'
import type { Home } from '../../actors/cluster/state/home.ts'

/** Retry delay for a rehome with an unknown outcome. */
export const inheritRetryMs = 500

export interface EstateParts {
  readonly clock: Clock
  facts(): ClusterFacts
  /** This node's number; 0 while it is no member. */
  member(): number
  propose(command: Command): Promise<Answer>
}

/** The state tracked for one mirrored member. */
interface Ward {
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
interface Due extends HomeMark {
  readonly to: number
}

export class Estate {
  readonly #parts: EstateParts
  readonly #wards = new Map<number, Ward>()
  /** The member that just ended, kept while its home changes are delivered. */
  #late: (Ward & { readonly member: number }) | undefined = undefined
  readonly #due = new Map<string, Due>()
  #isAsking = false
  #isClosed = false

  constructor(parts: EstateParts) {
    this.#parts = parts
  }

  /** Number of in-sync roots by member. */
  get counts(): ReadonlyMap<number, number> {
    return new Map([...this.#wards].map(([member, { tops }]) => [member, tops.size]))
  }

  /** Whether it may take over a root of a member. */
  has(member: number, top: string): boolean {
    return this.#wards.get(member)?.tops.has(top) === true
  }

  /** Marks a root in sync at a home epoch, or out of sync for `noEpoch`. Returns whether it was accepted as in sync. */
  hold(member: number, since: number, { top, epoch }: HomeMark): boolean {
    const ward = this.#wards.get(member)
    if (epoch === noEpoch) ward?.tops.delete(top)
    const home = this.#parts.facts().home(top)
    if (ward === undefined || ward.since !== since || home?.member !== member || home.epoch !== epoch)
      return false
    ward.tops.set(top, epoch)
    ward.came.delete(top)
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
        this.#late = { ...(this.#wards.get(number) ?? wardOf(0)), member: number }
        this.#wards.delete(number)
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
    const facts = this.#parts.facts()
    const isMember = facts.member(this.#parts.member()) !== undefined
    for (const [number, { since, tops, came }] of this.#wards) {
      if (!isMember || facts.member(number)?.mirrorsSince !== since) this.#wards.delete(number)
      for (const [top, epoch] of tops) if (facts.home(top)?.epoch !== epoch) tops.delete(top)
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
    const isMirror = mirrors.includes(this.#parts.member())
    const ward = this.#wards.get(number)
    if (!isMirror) this.#wards.delete(number)
    else if (ward === undefined) this.#wards.set(number, wardOf(mirrorsSince))
    else ward.since = mirrorsSince
  }

  #homeChanged({
    top,
    from,
    to,
    epoch,
    cause,
    home,
  }: ClusterChange & { readonly type: 'home-changed' }): void {
    this.#due.delete(top)
    if (cause !== 'lost') {
      this.#wards.get(from)?.tops.delete(top)
      this.#wards.get(from)?.came.delete(top)
      if (cause === 'moved') this.#wards.get(to)?.came.set(top, from)
      return
    }
    if (from !== this.#late?.member || to !== 0 || home.onLoss !== 'follow') return
    const heir = this.#late.tops.has(top) ? this.#parts.member() : this.#late.came.get(top)
    if (heir === undefined) return
    this.#due.set(top, { top, epoch, to: heir })
    this.#soon()
  }

  #soon(): void {
    if (this.#isAsking || this.#isClosed) return
    this.#isAsking = true
    // Not while the change is being applied.
    this.#parts.clock.later(() => void this.#askAll())
  }

  async #askAll(): Promise<void> {
    while (this.#due.size > 0 && !this.#isClosed) {
      const [{ to } = { to: 0 }] = this.#due.values()
      const marks = this.#next(to)
      if (marks.length === 0) continue
      try {
        const answer = await this.#parts.propose({ type: 'rehome', homes: marks, to })
        // Retry each root once on its own, so that one conflict does not block the batch.
        if (answer.type === 'refused' && marks.length > 1) await this.#askEach(marks, to)
        for (const { top } of marks) this.#due.delete(top)
      } catch {
        await pause(this.#parts.clock, inheritRetryMs)
      }
    }
    this.#isAsking = false
  }

  async #askEach(marks: readonly HomeMark[], to: number): Promise<void> {
    for (const { top } of marks) {
      const homes = this.#clanOf(top, to).map((home) => ({ top: home.top, epoch: home.epoch }))
      if (homes.length > 0) await this.#parts.propose({ type: 'rehome', homes, to })
    }
  }

  /** The next batch for one member, keeping colocated roots together. Drops roots that cannot move. */
  #next(to: number): HomeMark[] {
    const marks = new Map<string, HomeMark>()
    for (const { top, to: heir } of this.#due.values()) {
      if (marks.has(top) || heir !== to) continue
      const clan = this.#clanOf(top, to)
      if (clan.length === 0 || clan.length > batchMax) {
        this.#due.delete(top)
        continue
      }
      if (marks.size + clan.length > batchMax) break
      for (const home of clan) marks.set(home.top, { top: home.top, epoch: home.epoch })
    }
    return [...marks.values()]
  }

  /** A root's colocated group; empty if any of them must wait, is assigned, or has its records elsewhere. */
  #clanOf(top: string, to: number): Home[] {
    const facts = this.#parts.facts()
    const home = facts.home(top)
    const clan = home === undefined ? [] : [home, ...facts.kinOf(top)]
    const isFree = ({ member, onLoss, top: one }: Home): boolean =>
      member === 0 && (onLoss === 'rehome' || this.#due.get(one)?.to === to)
    return clan.every(isFree) ? clan : []
  }
}

function wardOf(since: number): Ward {
  return { since, tops: new Map(), came: new Map() }
}
