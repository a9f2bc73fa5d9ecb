// The tables and functions of the PostgreSQL schema, in memory. Each method is one transaction. Nothing is pruned.
import { headOf } from '../../../node/stores/postgres/journal/rows.ts'
import type { Continuity } from '../../../node/stores/postgres/continuity.ts'
import type {
  HeartbeatResult,
  LogEntry,
  LogPage,
} from '../../../node/stores/postgres/council/council-backend.ts'
import type { ObservedLease } from '../../../node/stores/postgres/council/lease-observer.ts'
import type {
  BatchRows,
  ClaimRequest,
  ReplayRange,
  StoredBatch,
  UnusedClaim,
} from '../../../node/stores/postgres/journal/journal-backend.ts'
import type { HeadRow } from '../../../node/stores/postgres/journal/rows.ts'
import type { JournalHead, JournalRecord } from '../../../runtime/contracts/journal.ts'

interface Lease extends ObservedLease {
  readonly isExpired: boolean
}

const emptyHead = { version: 0, firstSeq: 1, seq: 0, snapshotSeq: 0, endSeq: 0, atMs: 0, wakeMs: Infinity }

export class DatabaseModel {
  readonly log: LogEntry[]
  /** A record's position is its index plus one. */
  readonly records: JournalRecord[]
  readonly #leases: Map<number, Lease>
  readonly #heads: Map<string, Readonly<HeadRow>>
  #lastEpoch: number

  /** @param source is copied; rows are immutable, so they are shared */
  constructor(source?: DatabaseModel) {
    this.log = [...(source?.log ?? [])]
    this.records = [...(source?.records ?? [])]
    this.#leases = new Map(source && source.#leases)
    this.#heads = new Map(source && source.#heads)
    this.#lastEpoch = source === undefined ? 0 : source.#lastEpoch
  }

  /** The query of `Continuity.verify`. */
  missing({ entry, lease, recent: { head } }: Continuity): string | null {
    if (entry !== undefined && this.log[entry.index - 1]?.id !== entry.id) return 'cluster commands'
    if (lease !== undefined && (this.#leases.get(lease.member)?.renewals ?? Infinity) < lease.renewals)
      return 'renewals of its lease'
    if (head === undefined) return null
    const row = this.#heads.get(head.id)
    return row !== undefined && row.epoch >= head.epoch && row.version >= head.version ? null : 'records'
  }

  propose(id: string, command: Uint8Array): number {
    const known = this.log.findLast((entry) => entry.id === id)
    return known?.index ?? this.log.push({ index: this.log.length + 1, id, command })
  }

  readPage(applied: number): LogPage {
    return { lastIndex: this.log.length, snapshotIndex: 0, entries: this.log.slice(Math.max(0, applied - 1)) }
  }

  /** The function `renew`. A simulated statement never runs late, so the duration needs no guard. */
  heartbeat(holder: number, durationMs: number, watched: readonly number[]): HeartbeatResult {
    const leaseOf = (member: number): Lease =>
      this.#leases.get(member) ?? { member, renewals: 0, durationMs, isExpired: false }
    const own = leaseOf(holder)
    const isRenewed = holder !== 0 && !own.isExpired
    if (isRenewed) this.#leases.set(holder, { ...own, durationMs, renewals: own.renewals + 1 })
    return { isRenewed, lastIndex: this.log.length, others: watched.map(leaseOf) }
  }

  expire(observed: ObservedLease, removal: Uint8Array): void {
    const lease = this.#leases.get(observed.member)
    if (lease !== undefined && (lease.isExpired || lease.renewals !== observed.renewals)) return
    this.#leases.set(observed.member, { ...observed, isExpired: true })
    this.propose(`expiry of ${observed.member}`, removal)
  }

  claim(claims: readonly ClaimRequest[], unused: readonly UnusedClaim[]): HeadRow[] {
    for (const { id, epoch } of unused) {
      const head = this.#heads.get(id)
      if (head?.epoch === epoch && head.seq === 0) this.#heads.delete(id)
    }
    return claims.flatMap(({ id, epoch, member }) => {
      const head = this.#heads.get(id) ?? { ...emptyHead, id, epoch: -1 }
      if (this.#leases.get(member ?? 0)?.isExpired === true || (epoch ?? Infinity) <= head.epoch) return []
      const claimed = { ...head, epoch: Math.max(head.epoch + 1, epoch ?? ++this.#lastEpoch) }
      this.#heads.set(id, claimed)
      return [{ ...claimed }]
    })
  }

  append({ actors, records }: BatchRows): StoredBatch {
    const epochs = new Map<string, number>()
    const rejected: string[] = []
    for (const { head } of actors) {
      const row = this.#heads.get(head.id)
      if (row?.epoch === head.epoch && row.version === head.version - 1) {
        this.#heads.set(head.id, { ...head })
        epochs.set(head.id, head.epoch)
      } else if (row?.epoch !== head.epoch || row.version !== head.version) rejected.push(head.id)
    }
    const before = this.records.length
    for (const { id, seq, kind, atMs, tags, body } of records) {
      const epoch = epochs.get(id)
      if (epoch !== undefined)
        this.records.push({ id, seq, kind, atMs, tags, body, epoch, position: this.records.length + 1 })
    }
    return { rejected, stored: this.records.length - before, lastPosition: this.records.length }
  }

  replay({ id, fromSeq, toSeq, snapshotSeq }: ReplayRange): JournalRecord[] {
    const own = this.recordsOf(id).filter(({ seq }) => seq >= fromSeq && seq <= toSeq)
    const snapshot = own.findLast(({ seq, kind }) => seq === snapshotSeq && kind !== 'commit')
    return own.filter((record) =>
      record.seq === snapshotSeq ? record === snapshot : record.kind !== 'snapshot',
    )
  }

  /** In order of sequence number and position. */
  recordsOf(id: string): JournalRecord[] {
    const firstSeq = this.#heads.get(id)?.firstSeq ?? 1
    return this.records
      .filter((record) => record.id === id && record.seq >= firstSeq)
      .toSorted((a, b) => a.seq - b.seq)
  }

  /** In order of id. */
  heads(): JournalHead[] {
    const written = [...this.#heads.values()].filter(({ seq }) => seq > 0)
    return written.toSorted((a, b) => (a.id < b.id ? -1 : 1)).map(headOf)
  }
}
