// Keeps the results of one type's queries until a write affects them. The user of a cache reports all writes to it first.
//
// A user that knows a row before and after a write calls `changed`. One that knows only the new row calls
// `dropDependents` and `dropMatching`.
import { toHex } from '../../../../runtime/base/bytes/text-encodings.ts'
import { MatchedRow, MatcherSet, PlanMatcher } from '../plan/plan-matcher.ts'
import { itemKeys, sortKey } from '../plan/sort-key.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import { writeEffect } from '../plan/write-effect.ts'
import type { IndexFields, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { QueryPlan } from '../plan/query-plan.ts'
import type { CachePool } from '../../../platform/memory/cache-pool.ts'

/** Estimated bytes of the cached query results of one entity type. The oldest go first. */
export const cachedResultBytesMax = 8_388_608
const overheadBytes = { entry: 800, item: 200, dependency: 200 }
/** A result that gets this many new entities without being read is not worth keeping current. */
const unreadAdditionsMost = 100

export interface Cached {
  readonly rows: readonly { readonly id: string; readonly data: Uint8Array }[]
  readonly tallies?: readonly unknown[] | undefined
  /** The entities that it depends on besides those of its rows. Undefined if it may depend on any. */
  readonly counted?: readonly string[] | undefined
  /** Compared fields that no entity has a value of. The first value can show that a condition does not fit. */
  readonly untyped?: readonly string[] | undefined
  /** It must not be kept. */
  readonly isProvisional?: boolean
  /** It depends on rows that it does not have, so it is not kept either. */
  readonly skipped?: number | undefined
}

interface Entry<Result> {
  readonly key: string
  readonly matcher: PlanMatcher
  readonly result: Result
  readonly bytes: number
  /** What the query returns, for a caller without access rules. */
  answer?: QueryResult
  unreadAdditions: number
}

/** A query that is running. Its result is kept only if the writes that were reported meanwhile do not affect it. */
interface Reading {
  readonly matcher: PlanMatcher
  readonly changed: Set<string>
  /** The fields to which those writes gave a value. */
  readonly typed: Set<string>
  isAffected: boolean
}

/** Stands for the path of any entity. */
const anyPath = ''

export class ResultCache<Result extends Cached> {
  readonly #entries = new Map<string, Entry<Result>>()
  readonly #readings = new Set<Reading>()
  #matchers = new MatcherSet<Entry<Result>>()
  /** The entries without `keys`, by the paths that they depend on. Built at the first `dropDependents`. */
  #dependents: Map<string, Set<Entry<Result>>> | undefined = undefined
  readonly #unkeyed = new Set<Entry<Result>>()
  /** By each of their `untyped` fields. */
  readonly #untyped = new Map<string, Set<Entry<Result>>>()
  #bytes = 0
  #writing = 0
  #largeCounts = 0
  readonly #pool: CachePool | undefined

  constructor(pool?: CachePool) {
    this.#pool = pool
  }

  get bytes(): number {
    return this.#bytes
  }

  get isEmpty(): boolean {
    return this.#entries.size + this.#readings.size === 0
  }

  /** The results of queries without `keys`. */
  get unkeyedCount(): number {
    return this.#unkeyed.size
  }

  /** Whether `dropDependents` would drop a result for any entity, because it does not list those that it has counted. */
  get hasLargeCounts(): boolean {
    return this.#largeCounts > 0
  }

  /** @param key the plan's `resultKey` */
  async through(key: string, plan: QueryPlan, read: () => Promise<Result>): Promise<Result> {
    const known = this.#use(key)
    if (known !== undefined) return known.result
    const reading: Reading = {
      matcher: new PlanMatcher(plan),
      changed: new Set(),
      typed: new Set(),
      isAffected: this.#writing > 0,
    }
    this.#readings.add(reading)
    try {
      const result = await read()
      const { matcher, changed, typed } = reading
      const isOutdated =
        reading.isAffected ||
        result.untyped?.some((field) => typed.has(field)) === true ||
        (changed.size > 0 && (plan.paths ?? dependenciesOf(result)).some((path) => changed.has(path)))
      if (
        !isOutdated &&
        result.isProvisional !== true &&
        result.skipped === undefined &&
        !this.#entries.has(key)
      )
        this.#add(key, matcher, result)
      return result
    } finally {
      this.#readings.delete(reading)
    }
  }

  planOf(key: string): QueryPlan | undefined {
    return this.#entries.get(key)?.matcher.plan
  }

  resultOf(key: string): Result | undefined {
    return this.#entries.get(key)?.result
  }

  answerTo(key: string): QueryResult | undefined {
    return this.#use(key)?.answer
  }

  /** @returns false if these rows are not cached, as when a write has affected them since they were found */
  keepAnswer(key: string, rows: Result['rows'], answer: QueryResult): boolean {
    const entry = this.#entries.get(key)
    if (entry?.result.rows === rows) entry.answer = answer
    return entry?.answer === answer
  }

  /** Drops the results that an entity was a part of. */
  dropDependents(path: string): void {
    if (this.#dependents === undefined) {
      this.#dependents = new Map()
      for (const entry of this.#unkeyed) this.#addDependent(entry)
    }
    for (const { changed } of this.#readings) changed.add(path).add(anyPath)
    for (const entries of [
      this.#matchers.withKey(path),
      this.#dependents.get(path),
      this.#dependents.get(anyPath),
    ])
      for (const entry of entries ?? []) this.#remove(entry)
  }

  /**
   * Drops or extends the results that an entity is a part of now.
   * @param extend for an entity that was not in the index: returns the result to keep instead, if it can be computed
   */
  dropMatching(
    path: string,
    fields: IndexFields,
    compared: readonly string[],
    extend?: (result: Result, plan: QueryPlan) => Result | undefined,
  ): void {
    const row = new MatchedRow(path, fields, compared)
    this.#dropUntyped(fields)
    this.#affectReadings(row)
    for (const entry of new Set(this.#matchers.including(row))) {
      const { key, matcher, result, unreadAdditions } = entry
      const extended = unreadAdditions < unreadAdditionsMost ? extend?.(result, matcher.plan) : undefined
      if (extended === result) continue
      this.#remove(entry)
      if (extended !== undefined) this.#add(key, matcher, extended, unreadAdditions + 1)
    }
  }

  dropUnkeyed(): void {
    for (const reading of this.#readings) reading.isAffected ||= reading.matcher.plan.paths === undefined
    for (const entry of this.#unkeyed) this.#remove(entry)
  }

  /** A result that is read during a write to the table is not kept. */
  async during(write: () => Promise<void>): Promise<void> {
    this.#writing++
    for (const reading of this.#readings) reading.isAffected = true
    try {
      await write()
    } finally {
      this.#writing--
    }
  }

  /** @param versions the row's fields before and after a write; null where it is not in the index */
  changed(
    id: string,
    versions: readonly [IndexFields | null, IndexFields | null],
    compared: readonly string[],
  ): void {
    const [before, after] = versions
    if (after !== null) this.#dropUntyped(after)
    const moved =
      before && after && new Set(compared.filter((field) => textOf(before[field]) !== textOf(after[field])))
    for (const row of versions.flatMap((fields) =>
      fields === null ? [] : new MatchedRow(id, fields, compared),
    )) {
      this.#affectReadings(row)
      for (const entry of this.#matchers.including(row)) {
        const write =
          moved === null ? ({ kind: 'other' } as const) : ({ kind: 'changed', id, moved } as const)
        if (writeEffect(entry.matcher.plan, entry.result, write) !== 'keep') this.#remove(entry)
      }
    }
  }

  clear(): void {
    this.#entries.clear()
    this.#matchers = new MatcherSet()
    this.#bytes = this.#largeCounts = 0
    this.#dependents = undefined
    this.#unkeyed.clear()
    this.#untyped.clear()
    for (const reading of this.#readings) reading.isAffected = true
  }

  #dropUntyped(fields: IndexFields): void {
    if (this.#untyped.size + this.#readings.size === 0) return
    for (const [field, value] of Object.entries(fields)) {
      if (value === undefined || value === null) continue
      for (const { typed } of this.#readings) typed.add(field)
      for (const entry of this.#untyped.get(field) ?? []) this.#remove(entry)
    }
  }

  #affectReadings(row: MatchedRow): void {
    for (const reading of this.#readings) {
      const { matcher } = reading
      reading.isAffected ||= matcher.labels.some((label) => row.labels.has(label)) && matcher.mayInclude(row)
    }
  }

  #use(key: string): Entry<Result> | undefined {
    const entry = this.#entries.get(key)
    if (entry !== undefined) entry.unreadAdditions = 0
    return entry
  }

  #add(key: string, matcher: PlanMatcher, result: Result, unreadAdditions = 0): void {
    invariant(this.#writing === 0 || unreadAdditions > 0, 'A result that was read during a write was cached')
    invariant(result.isProvisional !== true && result.skipped === undefined, 'A partial result was cached')
    const { rows, tallies = [], counted = [] } = result
    const fixed =
      overheadBytes.entry +
      2 * key.length +
      overheadBytes.dependency * counted.length +
      overheadBytes.item * (rows.length + tallies.length + matcher.labels.length)
    const entry = {
      key,
      matcher,
      result,
      unreadAdditions,
      bytes: rows.reduce((sum, { data }) => sum + 3 * data.byteLength, fixed),
    }
    if (entry.bytes > cachedResultBytesMax / 8) return
    this.#entries.set(key, entry)
    this.#matchers.add(entry)
    this.#bytes += entry.bytes
    for (const field of result.untyped ?? []) addTo(this.#untyped, field, entry)
    if (matcher.plan.paths === undefined) {
      this.#unkeyed.add(entry)
      if (result.counted === undefined) this.#largeCounts++
      this.#addDependent(entry)
    }
    this.shrink(cachedResultBytesMax)
    this.#pool?.grew(this)
  }

  shrink(bytesMax: number): void {
    for (const oldest of this.#entries.values()) {
      if (this.#bytes <= bytesMax) break
      this.#remove(oldest)
    }
  }

  #remove(entry: Entry<Result>): void {
    if (!this.#entries.delete(entry.key)) return
    this.#matchers.delete(entry)
    this.#bytes -= entry.bytes
    invariant(this.#bytes >= 0, 'A cached result was removed twice')
    for (const field of entry.result.untyped ?? []) deleteFrom(this.#untyped, field, entry)
    if (!this.#unkeyed.delete(entry)) return
    if (entry.result.counted === undefined) this.#largeCounts--
    if (this.#dependents === undefined) return
    for (const path of dependenciesOf(entry.result)) deleteFrom(this.#dependents, path, entry)
  }

  #addDependent(entry: Entry<Result>): void {
    if (this.#dependents === undefined) return
    for (const path of dependenciesOf(entry.result)) addTo(this.#dependents, path, entry)
  }
}

function addTo<T>(sets: Map<string, Set<T>>, key: string, item: T): void {
  sets.set(key, (sets.get(key) ?? new Set<T>()).add(item))
}

function deleteFrom<T>(sets: Map<string, Set<T>>, key: string, item: T): void {
  const set = sets.get(key)
  if (set?.delete(item) === true && set.size === 0) sets.delete(key)
}

function dependenciesOf({ rows, counted }: Cached): string[] {
  return counted === undefined ? [anyPath] : [...rows.map(({ id }) => id), ...counted]
}

function textOf(value: unknown): string {
  return [sortKey(value), ...itemKeys(value)].map((key) => toHex(key)).join()
}
