// One actor's records and claim in the in-memory journal.
import { partitionPoint } from '../../runtime/base/binary-search.ts'
import { conflicting, fenced } from './append-faults.ts'
import { snapshotsKeptMax } from './index/head.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { Append, JournalHead, JournalRecord } from '../../runtime/contracts/journal.ts'

export class MemoryRecords {
  readonly id: string
  /** The highest epoch that has claimed it. */
  epoch: number = 0
  /** The epoch that may append; undefined after release or an append with an unknown outcome. */
  owner: number | undefined = undefined
  /** Whether the records are replicated from another node. */
  isFollowing: boolean = false
  /** Number of the last record. */
  seq: number = 0
  wakeMs: number = Infinity
  #atMs = 0
  #snapshotSeq = 0
  /** Sequence number of the last end record; recovery starts after it. */
  #endSeq = 0
  /** In sequence order, each snapshot after its commit. */
  readonly #records: JournalRecord[] = []
  /** The snapshots in `#records`. */
  #snapshots: readonly JournalRecord[] = []

  constructor(id: string) {
    this.id = id
  }

  /** Returns a fault if the epoch or sequence number is wrong. */
  validate(append: Append): Fault | undefined {
    const { epoch, seq, kind, owner } = append
    const isOwners = (owner ?? epoch) === this.owner && epoch <= this.owner
    if (!isOwners || (owner !== undefined) !== this.isFollowing) return fenced(append, this.owner)
    const isNext = kind === 'snapshot' ? seq <= this.seq && seq > this.#endSeq : seq === this.seq + 1
    const isAnew = kind === 'end' && this.isFollowing && seq > this.seq
    return isNext || isAnew ? undefined : conflicting(append, this.seq)
  }

  /** The records that this append makes obsolete. Never includes the one that recovery starts from. */
  dropped({ kind, seq, keepFrom }: Append): readonly JournalRecord[] {
    const start = kind === 'commit' ? this.#snapshotSeq : Math.max(this.#snapshotSeq, seq)
    const before = kind === 'end' ? seq : Math.min(keepFrom ?? 0, start)
    const first = this.#records.slice(0, this.#firstAt(before))
    return kind === 'snapshot' ? [...first, ...this.#superseded(seq, before)] : first
  }

  /** Adds a validated record and removes the obsolete ones. */
  add(record: JournalRecord, wakeMs: number | undefined, dropped: readonly JournalRecord[]): void {
    const { kind, seq, atMs } = record
    this.#drop(dropped)
    if (kind === 'snapshot') this.#snapshots = [...this.#snapshots, record]
    const behind = kind === 'snapshot' ? this.#records.findLastIndex((one) => one.seq <= seq) : Infinity
    this.#records.splice(behind + 1, 0, record)
    this.seq = Math.max(this.seq, seq)
    this.#atMs = atMs
    if (kind === 'end') {
      this.#endSeq = seq
      this.#snapshotSeq = 0
      this.wakeMs = Infinity
      return
    }
    if (kind !== 'commit') this.#snapshotSeq = Math.max(this.#snapshotSeq, seq)
    if (wakeMs !== undefined) this.wakeMs = wakeMs
  }

  /** What recovery reads: from the newest snapshot or whole record on, nothing before an end. */
  recovery(): JournalRecord[] {
    const start = this.#records.findLastIndex(({ kind }) => kind !== 'commit')
    const isEnd = this.#records[start]?.kind === 'end'
    return this.#records.slice(isEnd ? start + 1 : Math.max(start, 0))
  }

  read(fromSeq: number, countMax: number): JournalRecord[] {
    const start = this.#firstAt(fromSeq)
    return this.#records.slice(start, start + Math.max(countMax, 0))
  }

  find(tag: string): JournalRecord | undefined {
    return this.#records.findLast(({ tags }) => tags.includes(tag))
  }

  /** Undefined if there are no records. */
  head(): JournalHead | undefined {
    const [first] = this.#records
    if (first === undefined) return undefined
    return {
      id: this.id,
      firstSeq: first.seq,
      seq: this.seq,
      epoch: this.epoch,
      atMs: this.#atMs,
      snapshotSeq: this.#snapshotSeq,
      isEnded: this.#endSeq === this.seq,
      wakeMs: this.wakeMs,
    }
  }

  /** Snapshots at or after `from` that a new one at `seq` supersedes. */
  #superseded(seq: number, from: number): readonly JournalRecord[] {
    const numbers = new Set([seq, ...this.#snapshots.map((one) => one.seq)])
    const kept = new Set([...numbers].toSorted((a, b) => b - a).slice(0, snapshotsKeptMax))
    return this.#snapshots.filter((one) => one.seq >= from && (one.seq === seq || !kept.has(one.seq)))
  }

  #drop(dropped: readonly JournalRecord[]): void {
    let count = 0
    while (count < dropped.length && dropped[count] === this.#records[count]) count++
    this.#records.splice(0, count)
    for (const one of dropped.slice(count))
      this.#records.splice(this.#records.indexOf(one, this.#firstAt(one.seq)), 1)
    if (dropped.length > 0) this.#snapshots = this.#snapshots.filter((one) => !dropped.includes(one))
  }

  /** Lower-bound search by sequence number. */
  #firstAt(seq: number): number {
    return partitionPoint(this.#records, (record) => record.seq < seq)
  }
}
