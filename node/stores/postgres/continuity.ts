// Detects a database that has lost commits, after a restore or the promotion of an asynchronous standby.
// A database always holds a prefix of its commits, so it is enough to look for the last ones that this node has seen.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { ObservedLease } from './council/lease-observer.ts'

interface LeaseMark {
  readonly member: number
  readonly renewals: number
}

interface HeadMark {
  readonly id: string
  readonly epoch: number
  readonly version: number
}

/** Seen since the last renewal was sent. Older marks are implied by it, and their rows may be deleted. */
export interface RecentMarks {
  readonly head?: HeadMark
  /** The highest journal position. */
  readonly position?: number
}

export class Continuity {
  /** Set once commits are found missing. The node's memory is then ahead of the database, so it must not use it. */
  loss: Fault | undefined
  onLoss: (fault: Fault) => void = () => {}
  /** The last council entry that was applied. */
  entry: { readonly index: number; readonly id: string } | undefined
  recent: RecentMarks = {}
  #lease: LeaseMark | undefined
  /** Wall time at which the database last had all that this node had seen. */
  #intactAtMs: number
  readonly #wall: () => number

  constructor(wall: () => number = Date.now) {
    this.#wall = wall
    this.#intactAtMs = wall()
  }

  /** The last renewal of this node's lease. */
  get lease(): LeaseMark | undefined {
    return this.#lease
  }

  saw(marks: RecentMarks): void {
    this.recent = { ...this.recent, ...marks }
  }

  /** @param before the value of `recent` when the renewal was sent @throws {Fault} `store-rolled-back` */
  renewed(lease: LeaseMark, before: RecentMarks): void {
    if (this.#lease?.member === lease.member && lease.renewals <= this.#lease.renewals)
      throw this.lost('renewals of its lease')
    this.#lease = lease
    this.#intactAtMs = this.#wall()
    const { head, position } = this.recent
    this.recent = {
      ...(head !== undefined && head !== before.head && { head }),
      ...(position !== undefined && position !== before.position && { position }),
    }
  }

  /**
   * Renews this node's own lease. Its counter shows a rollback even if a pooler keeps the connection open.
   * @param renew reports the member's own lease among the others
   */
  async renew<R extends { readonly isRenewed: boolean; readonly others: readonly ObservedLease[] }>(
    member: number,
    renew: () => Promise<R>,
  ): Promise<R> {
    const before = this.recent
    const result = await renew()
    const own = result.others.find((lease) => lease.member === member)
    if (result.isRenewed && own !== undefined) this.renewed(own, before)
    return { ...result, others: result.others.filter((lease) => lease !== own) }
  }

  /** Runs before the first use of each connection. @throws {Fault} `store-rolled-back`, and those of `query` */
  async verify(
    schema: string,
    query: (sql: string, values: unknown[]) => Promise<{ missing: string | null }[]>,
  ): Promise<void> {
    const { head, position } = this.recent
    if ((this.#lease ?? this.entry) === undefined) return
    const [row] = await query(
      `select case
        when (select last_index from ${schema}.council) < $1
          or exists (select from ${schema}.council_log where index = $1 and id <> $2) then 'cluster commands'
        when exists (select from ${schema}.leases where member = $3 and renewals < $4) then 'renewals of its lease'
        when $5::text is not null
          and not exists (select from ${schema}.heads where id = $5 and epoch >= $6 and version >= $7) then 'records'
        when (select coalesce(max(position), 0) from ${schema}.records) < $8 then 'records'
      end as missing`,
      [
        this.entry?.index,
        this.entry?.id,
        this.#lease?.member,
        this.#lease?.renewals,
        head?.id,
        head?.epoch,
        head?.version,
        position,
      ],
    )
    if (typeof row?.missing === 'string') throw this.lost(row.missing)
  }

  /** Records the loss. @param what the kind of commit that is missing */
  lost(what: string): Fault {
    if (this.loss !== undefined) return this.loss
    this.loss = rolledBack(what, this.#intactAtMs)
    this.onLoss(this.loss)
    return this.loss
  }
}

export function rolledBack(what: string, intactAtMs?: number): Fault {
  return new Fault(
    'store-rolled-back',
    `Cannot continue: recent writes were lost, because PostgreSQL no longer has ${what} that this node saw committed`,
    {
      hint: 'A backup was restored or an asynchronous standby promoted. The node must start again from what the database has; "troupe serve" does so itself.',
      outcome: 'unknown',
      details: { intactAtMs },
    },
  )
}
