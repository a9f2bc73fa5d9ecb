// The rows and results of one type, which follow the durable records of a node's own journal. In an embedded cluster, those
// include copies and uncommitted records, so a caller names the shards that it may read, and confirms the read afterwards.
//
// Before a query, `catchUp` applies the new records to memory in the same turn. SQLite gets them later, in the background's
// batches, so a query waits for it only if memory lacks the answer. A write's stamp is its position in the journal.
//
// A record does not always show the entity's fields, and a large count needs the previous fields too. Such a write is
// pending until `settle` has read what is missing. Invariant: nothing is answered from memory, and nothing that the table
// returns is kept, while a write to one of its shards is pending.
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { comparedFields } from '../../../../runtime/durable/state/index-fields.ts'
import { coalesce } from '../../../../runtime/base/coalesce.ts'
import { isConclusive, untypedFields } from '../indexes/match-checks.ts'
import { queryRowsMax } from '../plan/query-plan.ts'
import { ResultCache } from './result-cache.ts'
import { resultKey } from '../plan/query-text.ts'
import { ShardSet } from '../plan/shard-set.ts'
import { decodeFields } from '../indexes/row-data.ts'
import { computeFields, keyOf } from '../indexes/stored-states.ts'
import { changesPerCheck } from '../indexes/entity-write.ts'
import { fieldsOf } from '../indexes/record-writes.ts'
import { RowCache } from './row-cache.ts'
import { StaleResults } from './stale-results.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import { resultAfter, writeEffect } from '../plan/write-effect.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { RecentRecord } from '../../../../runtime/contracts/journal.ts'
import type { IndexFields, IndexUpdate } from '../../../../runtime/contracts/query.ts'
import type { EntityIndex, IndexListener } from '../indexes/entity-index.ts'
import type { Matches } from '../indexes/index-reader.ts'
import type { IndexStore } from '../indexes/stored-states.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { RecordDecoder } from '../indexes/record-writes.ts'
import type { RowBudget } from './row-budget.ts'

/** Updates that no query has needed. The journal keeps no more recent records either. */
const updatesMost = 1_000
/** Rows are read from all shards. A query of some shards waits only this long for the table's work on the others. */
const otherShardsMs = 100
/** After the table was found incomplete, queries of some shards do without rows for this long. */
const rowsPauseMs = 2_000

export interface JournalCacheDeps extends IndexStore {
  readonly index: EntityIndex
  readonly decoder: RecordDecoder
  readonly clock: Clock
  readonly rowBytesMax?: number | undefined
  readonly budget?: RowBudget | undefined
  /** @param isAsStored skips the table's catch-up */
  read(plan: QueryPlan, shards: ShardSet, isAsStored: boolean): Promise<Matches>
}

interface ShardMatches extends Matches {
  readonly shards: ShardSet
  readonly untyped: readonly string[]
  /** No record from this position on has had an effect on it. */
  readonly end: number
}

/** A running read of the table. */
interface Reading {
  readonly shards: ShardSet
  hadPending: boolean
}

/** An entity's fields; null if it is not in the index, and undefined if they are not known. */
type Version = IndexFields | null | undefined

/** The records of one entity that memory does not reflect yet. */
interface Pending {
  readonly firstSeq: number
  readonly last: Pick<RecentRecord, 'seq' | 'position'>
  readonly before: Version
  readonly after: Version
}

export class JournalCache implements IndexListener {
  readonly results: ResultCache<ShardMatches>
  readonly rows: RowCache
  readonly #deps: JournalCacheDeps
  /** The fields that actors have computed, which save decoding their records. */
  readonly #updates = new Map<string, IndexUpdate>()
  #pending = new Map<string, Pending>()
  readonly #readings = new Set<Reading>()
  readonly #stale: StaleResults
  #rowsFromMs = 0
  /** When a query that accepts a stale result last waited for the table's catch-up. */
  #caughtUpMs = -Infinity
  /** The position after the last write that merged several records, of which one may have undone another. */
  #mergedEnd = 0
  /** The records before this position are applied or pending. */
  #position = 0
  readonly #settle = coalesce(() => this.#readPending())

  constructor(deps: JournalCacheDeps) {
    const { index, durability } = deps
    this.#deps = deps
    this.results = new ResultCache(deps.budget?.pool)
    this.#stale = new StaleResults(deps.clock, index)
    this.rows = new RowCache({
      definition: index.definition,
      codec: deps.decoder.codec,
      follower: { check: () => Promise.resolve(true) },
      rowsMost: queryRowsMax,
      reportsFields: true,
      bytesMax: deps.rowBytesMax,
      budget: deps.budget,
      storedStamp: () => index.completeBefore - 1,
      readTable: async (plan, isAsStored) => {
        const matches = await this.#read(plan, ShardSet.all, isAsStored)
        if (matches.backlog !== null) this.#rowsFromMs = deps.clock.now() + rowsPauseMs
        return matches.isProvisional === true ? undefined : matches
      },
    })
    durability.journal.recent?.(index.definition.name, durability.journal.tip)
    index.listener = this
    this.reset()
  }

  reset(): void {
    const { index, durability } = this.#deps
    const { journal } = durability
    this.#position = journal.tip
    const stamp = Math.min(journal.tip, journal.endOf?.(index.definition.name) ?? Infinity) - 1
    this.rows.reset({ stamp, columns: index.columns })
    this.results.clear()
    this.#stale.clear()
    this.#updates.clear()
    this.#pending = new Map()
  }

  updated(update: IndexUpdate): void {
    const [path, seq, after] = update
    const pending = this.#pending.get(path)
    if (pending?.last.seq === seq) return this.#take(path, { ...pending, after })
    if (this.#updates.size >= updatesMost) this.#updates.clear()
    this.#updates.set(path, update)
  }

  /** Applies the records that have become durable. @returns whether memory now reflects all those of these shards */
  catchUp(shards: ShardSet = ShardSet.all): boolean {
    const { index, durability } = this.#deps
    const { journal } = durability
    const { name } = index.definition
    if (this.#position < journal.tip && this.#position < (journal.endOf?.(name) ?? Infinity)) {
      const [records, { memory }] = [journal.recent?.(name, this.#position), this.rows]
      this.#position = journal.tip
      if (records === undefined) this.reset()
      // A reset has passed over the remaining records.
      for (const record of records ?? []) if (this.rows.memory === memory) this.#takeRecord(record)
    }
    return !this.#hasPending(shards)
  }

  #hasPending(shards: ShardSet): boolean {
    return this.#pending.size > 0 && this.#pending.keys().some((path) => shards.has(shardOf(path)))
  }

  /** The position from which no record has had an effect on a cached result. */
  endOf(key: string): number | undefined {
    const end = this.results.resultOf(key)?.end
    return end === undefined ? undefined : Math.max(end, this.#mergedEnd)
  }

  /** Reflects every record that was durable before the call, or `staleMs` before it. @throws {Fault} those of the table */
  find(plan: QueryPlan, shards: ShardSet): Promise<Matches> {
    if (plan.staleMs === 0) return this.#findCurrent(plan, shards)
    const { index, durability, clock, read } = this.#deps
    const { journal } = durability
    const end = Math.min(journal.tip, journal.endOf?.(index.definition.name) ?? Infinity)
    const key = resultKey(plan, shards.key)
    const findCurrent = (): Promise<Matches> => this.#findCurrent({ ...plan, staleMs: 0 }, shards)
    if (this.catchUp(shards) && this.results.resultOf(key) !== undefined) return findCurrent()
    // Such a caller would rather not wait for the table's catch-up. If one is due anyway, its result can be kept.
    return this.#stale.through(key, plan, (fresher) => {
      if (index.isCompleteAt(end)) return findCurrent()
      if (clock.now() - this.#caughtUpMs < fresher.staleMs) return read(fresher, shards, false)
      this.#caughtUpMs = clock.now()
      return findCurrent()
    })
  }

  async #findCurrent(plan: QueryPlan, shards: ShardSet): Promise<Matches> {
    invariant(plan.staleMs === 0, 'A stale result was read for the cache of exact ones')
    if (!this.catchUp(shards)) await this.#settle()
    if (!this.catchUp(shards)) return { ...(await this.#deps.read(plan, shards, false)), isFromTable: true }
    const found = await this.#findInRows(plan, shards)
    if (found !== undefined) return found
    // A cached result may lack writes that came after the call, but has all earlier ones.
    let isFromTable = false
    const matches = await this.results.through(resultKey(plan, shards.key), plan, () => {
      isFromTable = true
      return this.#read(plan, shards, false)
    })
    return isFromTable ? { ...matches, isFromTable } : matches
  }

  #findInRows(plan: QueryPlan, shards: ShardSet): Promise<Matches | undefined> | undefined {
    invariant(!this.#hasPending(shards), 'Memory answered while a write was pending')
    if (shards.isAll) return this.rows.find(plan)
    if (this.#deps.clock.now() < this.#rowsFromMs) return undefined
    return this.rows.find({ ...plan, timeoutMs: Math.min(plan.timeoutMs, otherShardsMs) }, shards)
  }

  async #read(plan: QueryPlan, shards: ShardSet, isAsStored: boolean): Promise<ShardMatches> {
    const reading = { shards, hadPending: !this.catchUp(shards) }
    this.#readings.add(reading)
    try {
      const matches = await this.#deps.read(plan, shards, isAsStored)
      // The table may be ahead of memory.
      const isCurrent = this.catchUp(shards) && !reading.hadPending
      const mayKeep = isCurrent && isConclusive(this.#deps.index.definition.name, plan, [matches])
      const untyped = untypedFields(plan, [matches])
      const found = { ...matches, shards, untyped, end: this.#deps.durability.journal.tip }
      return mayKeep ? found : { ...found, isProvisional: true }
    } finally {
      this.#readings.delete(reading)
    }
  }

  #takeRecord(record: RecentRecord): void {
    const { index, decoder } = this.#deps
    const { id, seq, kind } = record
    const key = kind === 'snapshot' ? undefined : keyOf(index.definition, id)
    if (key === undefined) return
    const update = this.#updates.get(id)
    if (update !== undefined && update[1] <= seq) this.#updates.delete(id)
    const after = update?.[1] === seq ? update[2] : fieldsOf(record, key, decoder)
    const row = this.rows.memory.get(id)
    const { firstSeq, before } = this.#pending.get(id) ?? {
      firstSeq: seq,
      before: row === undefined && seq === 1 ? null : row?.fields,
    }
    this.#take(id, { firstSeq, last: record, before, after })
  }

  #take(path: string, write: Pending): void {
    const isKnown = write.after !== undefined && (write.before !== undefined || !this.results.hasLargeCounts)
    if (isKnown) return this.#apply(path, write)
    for (const reading of this.#readings) reading.hadPending ||= reading.shards.has(shardOf(path))
    if (this.#pending.set(path, write).size > changesPerCheck) this.reset()
  }

  #apply(id: string, { firstSeq, last, before, after }: Pending): void {
    invariant(last.position < this.#position, 'A record was applied before the cache had reached it')
    if (firstSeq !== last.seq) this.#mergedEnd = Math.max(this.#mergedEnd, last.position + 1)
    const { results, rows } = this
    const { index } = this.#deps
    this.#pending.delete(id)
    const row = rows.written({ path: id, fields: after }, last.position)
    // Only the table can tell whether the entity can be indexed, and whether there is a column for a further field.
    if (row === undefined || after === undefined) return this.reset()
    if (results.isEmpty) return
    if (before === undefined) results.dropDependents(id)
    else if (before !== null) return results.changed(id, [before, after], index.columns)
    const { data } = row
    if (after === null || data === null) return
    results.dropMatching(id, after, comparedFields(index.definition, after), (found, plan) => {
      if (!found.shards.has(row.shard)) return found
      const effect = writeEffect(
        plan,
        found,
        before === null ? { kind: 'new', id, fields: after, data } : { kind: 'other' },
      )
      if (typeof effect === 'string') return resultAfter(found, effect)
      return { ...effect.extended, types: [], hasNoRows: false, end: this.#position }
    })
  }

  /** Never throws. After a failure, the query reads the table, which reports a failure that lasts. */
  async #readPending(): Promise<void> {
    const { index, decoder } = this.#deps
    const pending = this.#pending
    const lacking = (version: 'before' | 'after'): string[] =>
      [...pending].flatMap(([path, write]) => (write[version] === undefined ? [path] : []))
    const asked = new Map(pending)
    try {
      const [stored, computed] = await Promise.all([
        index.withTable((table) => table.rowsOf(this.results.hasLargeCounts ? lacking('before') : [])),
        computeFields(this.#deps, index.definition, lacking('after')),
      ])
      this.catchUp()
      const states = new Map(computed.map((state) => [state.id, state]))
      for (const [path, write] of pending) {
        const [old, state] = [stored.get(path), states.get(path)]
        if (this.#pending !== pending) return
        if (state !== undefined && 'error' in state) return this.reset()
        const after = state?.seq === write.last.seq ? state.fields : write.after
        // A write that came during the reads stays pending.
        if (after === undefined && asked.get(path) !== write) continue
        const isPrevious = old?.seq === write.firstSeq - 1 && old.dirty >= 0
        const read = isPrevious ? old.data && decodeFields(decoder.codec, old.data.slice()) : undefined
        this.#apply(path, { ...write, before: write.before === undefined ? read : write.before, after })
      }
    } catch {
      this.reset()
    }
  }
}
