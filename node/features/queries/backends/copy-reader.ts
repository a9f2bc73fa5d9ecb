// Reads the shards that a node holds from its own index and journal. Each method returns undefined if the owners must be asked.
import { readCommitted } from '../../../cluster/commit-feed/committed-records.ts'
import { typeOf } from '../indexes/entity-write.ts'
import { isConclusive } from '../indexes/match-checks.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import type { RecordPage } from '../../../cluster/commit-feed/committed-records.ts'
import type { MirroredJournal } from '../../../cluster/mirrors/mirrored-journal.ts'
import type { LocalQueries } from './local-queries.ts'
import type { OwnerFollower } from '../freshness/owner-follower.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { HeldCopies, LocalRead } from '../freshness/held-copies.ts'

/** The table of a mirror may be far behind, as after a catch-up, while the owners' tables are not. */
const catchUpMsMost = 100

export interface CopyReaderDeps {
  readonly follower: OwnerFollower
  readonly local: LocalQueries
  /** Undefined on a node that stores no records. */
  readonly journal: MirroredJournal | undefined
}

export class CopyReader {
  readonly #deps: CopyReaderDeps

  constructor(deps: CopyReaderDeps) {
    this.#deps = deps
  }

  /** Undefined unless this node has a built index of the type, and its lease. */
  copiesOf(type: string): HeldCopies | undefined {
    const { follower, local } = this.#deps
    return local.cacheOf(type) === undefined ? undefined : follower.copies()
  }

  /** The complete and confirmed part of a result that the held shards have. */
  async findPart(copies: HeldCopies, read: LocalRead, plan: QueryPlan): Promise<Matches | undefined> {
    const { local } = this.#deps
    const { type, holding } = read
    if (read.isOverdue) return undefined
    // The record of an event does not show the new fields, but the owner's answer to a check has them.
    if (local.cacheOf(type)?.catchUp(holding.shards) === false) await copies.refresh(read)
    const brief = { ...plan, staleMs: 0, timeoutMs: Math.min(plan.timeoutMs, catchUpMsMost) }
    // The owners report a failure that is not this node's alone.
    const part = await local.findShared(type, brief, holding.shards).catch(() => undefined)
    return part?.backlog === null && (await copies.confirm(read)) ? part : undefined
  }

  /** For a read that involves no other shards. Only the owners decide that a query does not fit the index. */
  async findWhole(copies: HeldCopies, read: LocalRead, plan: QueryPlan): Promise<Matches | undefined> {
    invariant(read.others.length === 0, 'A copy answered for shards that this node does not hold')
    const part = await this.findPart(copies, read, plan)
    return part !== undefined && isConclusive(read.type, plan, [part]) ? part : undefined
  }

  /** All records of another node's entity from its newest snapshot on. */
  async records(path: string): Promise<RecordPage | undefined> {
    const { follower, journal } = this.#deps
    const copies = follower.copies()
    const read = copies?.plan(typeOf(path), [path])
    if (journal === undefined || copies === undefined || read === undefined) return undefined
    if (read.isOverdue || read.others.length > 0 || read.held.includes(follower.member)) return undefined
    const pages = await readCommitted(journal.own, undefined, [{ path, from: 'snapshot' }]).catch(() => [])
    const page = pages?.[0]
    // A copy may lack the owner's snapshots, and the owner may have deleted the records of a further page.
    const isWhole = page !== undefined && (page.records.at(-1)?.seq ?? 0) === page.lastSeq
    return isWhole && (await copies.confirm(read)) ? page : undefined
  }
}
