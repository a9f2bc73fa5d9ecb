// What a mirror has learned from its checks of one owner: its grant, its lease, and which records of its copy may be uncommitted.
import { numberingSpan } from '../../../../runtime/contracts/journal.ts'
import { readLeaseMs } from '../../../cluster/mirrors/in-sync/read-leases.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { CopyAnswer, CopyGrant, CopyRequest, RecordName } from './copy-grants.ts'

/** A record that the owner has named as uncommitted. */
export interface Unconfirmed {
  /** Undefined stands for any number of records of any entities. */
  readonly path: string | undefined
  /** If this node has the record, its position is not below this. */
  from: number
  /** Whether a read has given up waiting for it. */
  isOverdue: boolean
}

interface CheckedType {
  /** The local tip before the last check. A record that its answer did not name is committed, or came later. */
  readonly tip: number
  readonly records: ReadonlyMap<string, Unconfirmed>
  /** The owner's entities that have records here from `tip` on, as far as the journal has been read. */
  readonly arrived: Set<string>
  readTo: number
}

export interface MirroredOwnerDeps {
  readonly clock: Clock
  readonly journal: Journal
  owns(path: string): boolean
}

const noGrant: CopyGrant = { id: '', signatures: [] }
const anyRecords = ''

export class MirroredOwner {
  /** When the last check began. */
  askedMs: number | undefined = undefined
  #grant = noGrant
  #checks = 0
  /** When the check that brought the lease was sent. Only the wall clock counts the time in which a machine is suspended. */
  #lease: { readonly sinceMs: number; readonly sinceWallMs: number } | undefined = undefined
  readonly #deps: MirroredOwnerDeps
  readonly #types = new Map<string, CheckedType>()

  constructor(deps: MirroredOwnerDeps) {
    this.#deps = deps
  }

  get hasLease(): boolean {
    const [{ clock }, lease] = [this.#deps, this.#lease]
    return (
      lease !== undefined &&
      Math.max(clock.now() - lease.sinceMs, clock.wall() - lease.sinceWallMs) < readLeaseMs
    )
  }

  /** Whether a record of some or all entities has arrived since the last check was sent, and before `end`. True if that is not known. */
  hasArrivals(type: string, paths: readonly string[] | undefined, end: number): boolean {
    const { journal, owns } = this.#deps
    const checked = this.#types.get(type)
    if (checked === undefined) return true
    if (end <= checked.tip) return false
    const { arrived } = checked
    if (checked.readTo < Math.min(journal.tip, journal.endOf?.(type) ?? Infinity)) {
      const records = journal.recent?.(type, checked.readTo)
      if (records === undefined) return true
      for (const { id, kind } of records) if (kind !== 'snapshot' && owns(id)) arrived.add(id)
      checked.readTo = journal.tip
    }
    return arrived.size > 0 && paths?.some((path) => arrived.has(path)) !== false
  }

  signatureOf(type: string): string | undefined {
    return this.#grant.signatures.find(([name]) => name === type)?.[1]
  }

  /** Undefined until a check has asked about the type. */
  unconfirmedOf(type: string): ReadonlyMap<string, Unconfirmed> | undefined {
    return this.#types.get(type)?.records
  }

  /**
   * Call right before a check is sent. Checks must not overlap.
   * @returns `take` returns whether the grant has changed
   */
  ask(types: readonly string[]): { readonly request: CopyRequest; take(answer: CopyAnswer): boolean } {
    const { clock, journal } = this.#deps
    const { tip } = journal
    const lease = { sinceMs: clock.now(), sinceWallMs: clock.wall() }
    this.askedMs = lease.sinceMs
    const check = ++this.#checks
    return {
      request: { grantId: this.#grant.id, types },
      take: ({ grant, uncommitted, isLeased }) => {
        invariant(check === this.#checks, 'Two checks of one owner overlapped')
        this.#lease = isLeased ? lease : undefined
        for (const [index, type] of types.entries())
          this.#types.set(type, this.#checked(type, tip, uncommitted[index] ?? null))
        this.#grant = grant ?? this.#grant
        return grant !== null
      },
    }
  }

  #checked(type: string, tip: number, names: readonly RecordName[] | null): CheckedType {
    const { journal } = this.#deps
    const previous = this.#types.get(type)
    const records = new Map<string, Unconfirmed>()
    if (names === null) {
      const any = previous?.records.get(anyRecords) ?? { path: undefined, from: 0, isOverdue: false }
      return { tip: 0, records: records.set(anyRecords, any), arrived: new Set(), readTo: tip }
    }
    for (const [path, seq] of names) {
      const key = `${path} ${seq}`
      // The owner appended a record that it names for the first time after it had answered the previous check.
      const record = previous?.records.get(key) ?? { path, from: previous?.tip ?? 0, isOverdue: false }
      const recent = journal.recent?.(type, record.from)
      const stored = recent?.find((one) => one.id === path && one.seq % numberingSpan === seq)
      if (recent !== undefined) record.from = stored?.position ?? journal.tip
      records.set(key, record)
    }
    return { tip, records, arrived: new Set(), readTo: tip }
  }
}
