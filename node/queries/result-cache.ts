// Keeps the results of queries on one table until a write affects them.
//
// This is exact only where one node makes every write to the table, so a shared store has no cache. A query brings the
// table up to date before it looks here, and each write removes the results that its row was or is a part of.
import { toBase64, toHex } from '../../runtime/bytes/text-encodings.ts'
import { MatchedRow, MatcherSet, PlanMatcher } from './plan-matcher.ts'
import { hasWords, usedFields } from './query-plan.ts'
import { itemKeys, sortKey } from './sort-key.ts'
import type { IndexFields, QueryResult } from '../../runtime/contracts/query.ts'
import type { QueryPlan } from './query-plan.ts'

/** Estimated bytes of the cached query results of one entity type. The oldest go first. */
export const cachedResultBytesMax = 8_388_608
const overheadBytes = { entry: 800, item: 200 }

interface Cached {
  readonly rows: readonly { readonly id: string; readonly data: Uint8Array }[]
  readonly tallies?: readonly unknown[] | undefined
}

interface Entry<Result> {
  readonly key: string
  readonly matcher: PlanMatcher
  readonly result: Result
  readonly bytes: number
  /** What a lone node has made of the result. */
  answer?: QueryResult
}

export class ResultCache<Result extends Cached> {
  readonly #entries = new Map<string, Entry<Result>>()
  #matchers = new MatcherSet<Entry<Result>>()
  #bytes = 0
  /** Rises when a write ends. A result that was read during a write is not kept. */
  #version = 0
  #writing = 0

  get isEmpty(): boolean {
    return this.#entries.size === 0
  }

  /** @param shards identifies the shards that `read` covers */
  async through(plan: QueryPlan, shards: string, read: () => Promise<Result>): Promise<Result> {
    const key = plan.text ?? keyOf(plan, shards)
    const known = this.#entries.get(key)
    if (known !== undefined) return known.result
    const version = this.#version
    const result = await read()
    if (version === this.#version && this.#writing === 0 && !this.#entries.has(key))
      this.#add(key, new PlanMatcher(plan), result)
    return result
  }

  answerTo(text: string): QueryResult | undefined {
    return this.#entries.get(text)?.answer
  }

  /** Does nothing if a write has affected these rows since they were found. */
  keepAnswer(text: string, rows: Result['rows'], answer: QueryResult): void {
    const entry = this.#entries.get(text)
    if (entry?.result.rows === rows) entry.answer = answer
  }

  async during(write: () => Promise<void>): Promise<void> {
    this.#writing++
    try {
      await write()
    } finally {
      this.#writing--
      this.#version++
    }
  }

  /** @param versions the row's fields before and after a write; null where it is not in the index */
  changed(
    id: string,
    versions: readonly [IndexFields | null, IndexFields | null],
    compared: readonly string[],
  ): void {
    const [before, after] = versions
    const moved =
      before && after && new Set(compared.filter((field) => textOf(before[field]) !== textOf(after[field])))
    for (const fields of versions)
      for (const entry of fields === null
        ? []
        : this.#matchers.including(new MatchedRow(id, fields, compared))) {
        const { plan } = entry.matcher
        // A like, for example, changes no count of tags, and only the pages that show its article.
        const keepsItsPlace =
          moved !== null && !hasWords(plan) && !usedFields(plan).some((field) => moved.has(field))
        if (!keepsItsPlace || entry.result.rows.some((row) => row.id === id)) this.#remove(entry)
      }
  }

  clear(): void {
    this.#entries.clear()
    this.#matchers = new MatcherSet()
    this.#bytes = 0
    this.#version++
  }

  #add(key: string, matcher: PlanMatcher, result: Result): void {
    const { rows, tallies = [] } = result
    const fixed =
      overheadBytes.entry +
      2 * key.length +
      overheadBytes.item * (rows.length + tallies.length + matcher.labels.length)
    const entry = {
      key,
      matcher,
      result,
      bytes: rows.reduce((sum, { data }) => sum + 3 * data.byteLength, fixed),
    }
    if (entry.bytes > cachedResultBytesMax / 8) return
    this.#entries.set(key, entry)
    this.#matchers.add(entry)
    this.#bytes += entry.bytes
    for (const oldest of this.#entries.values()) {
      if (this.#bytes <= cachedResultBytesMax) break
      this.#remove(oldest)
    }
  }

  #remove(entry: Entry<Result>): void {
    if (!this.#entries.delete(entry.key)) return
    this.#matchers.delete(entry)
    this.#bytes -= entry.bytes
  }
}

function textOf(value: unknown): string {
  return [sortKey(value), ...itemKeys(value)].map((key) => toHex(key)).join()
}

function keyOf(
  { conditions, paths, orderBy, descending, limit, after, until, count, groupBy, sum }: QueryPlan,
  shards: string,
): string {
  const compared = conditions.map(({ field, operator, keys }) => [
    field,
    operator,
    keys.map((key) => toBase64(key)),
  ])
  const bounds = [after, until].map((place) => place && [place.id, toBase64(place.sort)])
  return JSON.stringify([compared, paths, orderBy, descending, limit, bounds, count, groupBy, sum, shards])
}
