// The types of declared indexes and of queries on them.

/** What an index can compare. Values of different types are never equal, and a range matches only its own type. */
export type IndexValue = string | number | bigint | boolean | Date | null | undefined

/** What a definition's `index` returns for an entity. */
export type IndexFields = Readonly<Record<string, IndexValue>>

/** All given operators must hold. `null` stands for a missing value too. */
export interface Comparison<T> {
  readonly eq?: T | null
  readonly ne?: T | null
  readonly in?: readonly (T | null)[]
  readonly gt?: T
  readonly gte?: T
  readonly lt?: T
  readonly lte?: T
  /** For a field that is an array or a Set: one of its members equals this. */
  readonly contains?: IndexValue extends T | null | undefined
    ? IndexValue
    : T extends readonly (infer I)[] | ReadonlySet<infer I>
      ? I
      : never
  /** For such a field: one of its members equals one of these. */
  readonly containsAny?: readonly Exclude<Comparison<T>['contains'], undefined>[]
  readonly prefix?: [Extract<T, string>] extends [never] ? never : string
}

export type Where<F = IndexFields> = {
  readonly [K in keyof F]?: NonNullable<F[K]> | null | Comparison<NonNullable<F[K]>>
}

export interface Query<F = IndexFields> {
  /** Only the entities of this tenant. A user's client must give it, and code in a tenant need not. */
  readonly tenant?: string | undefined
  readonly where?: Where<F> | undefined
  /** Only the entities with these keys, up to 1,000. One that is not in the index has no row. */
  readonly keys?: readonly string[] | undefined
  /** Only the entities whose `search` text has all of these words, in any letter case. */
  readonly words?: string | undefined
  /** Ties, and queries without it, are ordered by the entities' paths. */
  readonly orderBy?: (keyof F & string) | undefined
  readonly descending?: boolean | undefined
  /** 0 to 1,000. Without it, a query that matches more than 1,000 entities fails. */
  readonly limit?: number | undefined
  /** The `next` of the previous page. */
  readonly after?: string | null | undefined
  /**
   * The `next` that this page had when it was first read, which fixes its end. The page then has all its rows, up to twice
   * its `limit`. Beyond that it has the first `limit` of them, and a `next` at which to split it.
   */
  readonly until?: string | null | undefined
  /** Skips up to 10,000 rows. Unlike `after`, it costs more the further it goes. */
  readonly offset?: number | undefined
  /** Returns `groups` instead of rows: one for each value of this field, or each member of a list. `limit` then counts groups. */
  readonly groupBy?: (keyof F & string) | undefined
  /** Adds up a field of numbers, over all matches or for each group. */
  readonly sum?: (keyof F & string) | undefined
  /** Also counts all matches, as `total`. */
  readonly count?: boolean | undefined
  /** How old the result may be. With the default, 0, it has every write that was acknowledged before the query. */
  readonly staleMs?: number | undefined
  /** How long to wait for an index that is being built; default 5,000. PostgreSQL's statements get 2 s more. */
  readonly timeoutMs?: number | undefined
  /**
   * Answers with `isComplete: false` instead of failing with `index-incomplete`: without the entities that cannot be
   * indexed, and from an index that is still being built after `timeoutMs`.
   */
  readonly allowIncomplete?: boolean | undefined
}

export interface QueryRow<F = IndexFields> {
  readonly key: string
  readonly fields: F
}

export interface QueryGroup {
  /** Null for the entities that lack the field. */
  readonly value: IndexValue
  readonly count: number
  readonly sum?: number
}

export interface QueryResult<F = IndexFields> {
  readonly rows: readonly QueryRow<F>[]
  /** Null on the last page. */
  readonly next: string | null
  /** Present if the query has `count`. */
  readonly total?: number
  /** Present if the query has `groupBy`. The largest sum comes first, or else the largest count. */
  readonly groups?: readonly QueryGroup[]
  /** Present if the query has `sum` and no `groupBy`. */
  readonly sum?: number
  /** False if entities may be missing, which only a query with `allowIncomplete` accepts. */
  readonly isComplete: boolean
  /** If the index is incomplete, how many entities are known to be waiting. */
  readonly waiting?: number
}

/** An entity's index fields after the record with this number; null if it is not in the index. */
export type IndexUpdate = readonly [path: string, seq: number, fields: IndexFields | null]

/** Receives the fields that actors compute anyway. Anything that it misses is replayed from the journal. */
export interface Indexer {
  update(update: IndexUpdate, version: number): void
  /** Workers only: a transaction locks an entity of this type for the first time. */
  locks?(type: string): void
  /** Main thread only: removes the values of erased actors from the index's files. */
  erase?(paths: readonly string[]): Promise<void>
}
