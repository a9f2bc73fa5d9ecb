// Per-actor writer state: the claiming epoch, the last sequence number and unindexed records.
import { invariant } from '../../runtime/base/invariant.ts'
import { conflicting, fenced } from './append-faults.ts'
import { advance, newHead } from './index/head.ts'
import type { Fault, FaultOutcome } from '../../runtime/faults/fault.ts'
import type { Append } from '../../runtime/contracts/journal.ts'
import type { Head } from './index/head.ts'
import type { TailRecord } from './tail.ts'

/** One actor that is claimed, or has records in the tail. */
export class Owner {
  readonly id: string
  /** The highest epoch that has claimed it in this process; 0 if none has. */
  epoch = 0
  /** The epoch that may append; undefined after release or an append with an unknown outcome. */
  claimed: number | undefined = undefined
  /** Whether the records are replicated from another node. */
  isFollowing = false
  /** Last sequence number, including pending appends. */
  seq = 0
  /** Its head in the table, null if there is none, undefined if that is not known. */
  stored: Head | null | undefined = undefined
  /** Unindexed records in position order. */
  records: TailRecord[] = []
  /** Appends not yet durable. */
  pending = 0
  /** Claims in progress. */
  claimants = 0
  readonly #waiting: (() => void)[] = []

  constructor(id: string) {
    this.id = id
  }

  /** Returns a fault if the epoch or sequence number is wrong. */
  validate(append: Append): Fault | undefined {
    const { epoch, seq, kind, owner } = append
    const isOwners = (owner ?? epoch) === this.claimed && epoch <= this.claimed
    if (!isOwners || (owner !== undefined) !== this.isFollowing) return fenced(append, this.claimed)
    const isNext = kind === 'snapshot' ? seq <= this.seq && seq > 0 : seq === this.seq + 1
    const isAnew = kind === 'end' && this.isFollowing && seq > this.seq
    return isNext || isAnew ? undefined : conflicting(append, this.seq)
  }

  /** Registers a pending append. */
  send(record: TailRecord): void {
    this.pending++
    this.records.push(record)
    if (record.kind !== 'snapshot') this.seq = record.seq
  }

  /** Completes a pending append. */
  settle(record: TailRecord, fault: Fault | undefined): void {
    this.pending--
    invariant(this.pending >= 0, 'An append completed twice')
    if (fault !== undefined) this.undo(record, fault.outcome)
    if (this.pending > 0 || this.#waiting.length === 0) return
    for (const resolve of this.#waiting.splice(0)) resolve()
  }

  /** Waits until no append is pending. */
  settled(): Promise<void> {
    if (this.pending === 0) return Promise.resolve()
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  durableRecords(upTo: number): readonly TailRecord[] {
    const { records } = this
    const last = records.at(-1)
    if (last === undefined || last.position <= upTo) return records
    return records.slice(
      0,
      records.findIndex(({ position }) => position > upTo),
    )
  }

  /** Its head with all records up to a position. What the table has must be known. */
  head(upTo: number): Head {
    return this.headWithGaps(upTo).head
  }

  /** The same, with how many numbers are missing among those records. */
  headWithGaps(upTo: number): { readonly head: Head; readonly missing: number } {
    const head = this.stored ? { ...this.stored } : newHead()
    let missing = 0
    for (const record of this.durableRecords(upTo)) missing += advance(head, record)
    return { head, missing }
  }

  /** Rolls back a rejected append. */
  undo(record: TailRecord, outcome: FaultOutcome): void {
    const place = this.records.lastIndexOf(record)
    // Already rolled back; the sequence number may have been reused.
    if (place < 0) return
    this.records.splice(place, 1)
    // The log has failed permanently, so there is no need to remember the epoch of a record that may reappear.
    if (outcome === 'unknown') this.claimed = undefined
    else if (record.kind !== 'snapshot') this.seq = Math.min(this.seq, record.seq - 1)
  }
}

/** Evicts owners with no claim and no unindexed records, without reusing their epochs. */
export class Owners {
  readonly #byId = new Map<string, Owner>()
  /** Owners with unindexed records. */
  readonly #dirty = new Set<Owner>()
  /** Those of them that may have a record which changes their wake time. */
  readonly #waking = new Set<Owner>()
  /** The highest epoch claimed. */
  #highest: number
  /** New owners get epochs above this one. */
  #forgottenEpoch: number

  /** @param claimed the highest epoch claimed by earlier processes */
  constructor(claimed = 0) {
    this.#highest = this.#forgottenEpoch = claimed
  }

  get highestEpoch(): number {
    return this.#highest
  }

  get(id: string): Owner | undefined {
    return this.#byId.get(id)
  }

  getOrCreate(id: string): Owner {
    const known = this.#byId.get(id)
    if (known !== undefined) return known
    const owner = new Owner(id)
    this.#byId.set(id, owner)
    return owner
  }

  /** Call before an owner gets an unindexed record. */
  markDirty(owner: Owner, record: TailRecord): void {
    if (owner.records.length === 0) this.#dirty.add(owner)
    if (changesWakeTime(record)) this.#waking.add(owner)
  }

  /** The wake times that unindexed records up to a position have set. */
  waking(upTo: number): Map<string, number> {
    const times = new Map<string, number>()
    for (const owner of this.#waking) {
      const last = owner.durableRecords(upTo).findLast(changesWakeTime)
      if (last !== undefined) times.set(owner.id, last.kind === 'end' ? Infinity : (last.wakeMs ?? Infinity))
    }
    return times
  }

  all(): Owner[] {
    return [...this.#byId.values()]
  }

  get dirty(): ReadonlySet<Owner> {
    return this.#dirty
  }

  /** The lowest epoch that may claim an actor now. */
  nextEpoch(owner: Owner): number {
    const floor = owner.epoch === 0 ? this.#forgottenEpoch : 0
    return Math.max(owner.epoch, owner.stored?.epoch ?? 0, floor, owner.records.at(-1)?.epoch ?? 0) + 1
  }

  claim(owner: Owner, epoch: number, seq: number, isFollowing = false): void {
    owner.epoch = owner.claimed = epoch
    owner.isFollowing = isFollowing
    owner.seq = seq
    this.#highest = Math.max(this.#highest, epoch)
  }

  release(id: string, epoch: number): void {
    const owner = this.#byId.get(id)
    if (owner === undefined || owner.claimed !== epoch) return
    owner.claimed = undefined
    this.evictIfIdle(owner)
  }

  evictIfIdle(owner: Owner): void {
    if (owner.records.length > 0) return
    this.#dirty.delete(owner)
    this.#waking.delete(owner)
    if (owner.claimed !== undefined || owner.pending > 0 || owner.claimants > 0) return
    // A claim without records is not stored on disk.
    if (owner.epoch > (owner.stored?.epoch ?? 0))
      this.#forgottenEpoch = Math.max(this.#forgottenEpoch, owner.epoch)
    this.#byId.delete(owner.id)
  }
}

function changesWakeTime({ wakeMs, kind }: TailRecord): boolean {
  return wakeMs !== undefined || kind === 'end'
}
