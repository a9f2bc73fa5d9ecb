// Validates a query and converts it to comparisons of sort keys.
import { fromHex, toHex } from '../../../../runtime/base/bytes/text-encodings.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isComparable, keyAfterPrefix, orderedCharactersMax, sortKey } from './sort-key.ts'
import { searchField, tenantField } from '../../../../runtime/durable/state/index-fields.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { wordsOf } from './words.ts'
import { isTenantId } from '../../../../runtime/contracts/tenant-key.ts'
import type { Query } from '../../../../runtime/contracts/query.ts'

/** Rows in one page of a query. */
export const queryRowsMax = 1_000
/** Values in an `in` or `containsAny` comparison. */
export const queryValuesMax = 1_000
/** Rows that a query can skip with `offset`. */
export const queryOffsetMax = 10_000
/** Different words in a query. */
export const queryWordsMax = 48
/** How long a query waits for an index that is being built. */
export const queryTimeoutMsDefault = 5_000

export interface Condition {
  readonly field: string
  readonly operator: '=' | '<>' | '<' | '<=' | '>' | '>=' | 'in' | 'contains'
  /** `in` and `contains` hold if one of these does. The other operators have exactly one. */
  readonly keys: readonly Uint8Array[]
  /** It was written as `containsAny`. */
  readonly isAny?: true
}

/** A row's place in the order of a query. */
export interface Place {
  readonly sort: Uint8Array
  readonly id: string
}

export interface QueryPlan {
  readonly conditions: readonly Condition[]
  /** It is also the first of the conditions. */
  readonly tenant?: string
  /** Limits it to these entities. */
  readonly paths?: readonly string[]
  readonly orderBy: string | null
  readonly descending: boolean
  /** The rows that each node returns, including those of `offset`. */
  readonly limit: number
  readonly after: Place | null
  readonly until?: Place | undefined
  readonly groupBy?: string | undefined
  readonly sum?: string | undefined
  readonly count: boolean
  readonly staleMs: number
  readonly timeoutMs: number
  readonly allowIncomplete: boolean
  /** The first rows that a table may leave out, because no other part is merged with its own. */
  readonly skippable?: number | undefined
  /** Asks for `counted` in the result. */
  readonly listsCounted?: boolean
  /** When the query fails on a shared store, from its start. Without it, statements take as long as they need. */
  readonly deadlineMs?: number | undefined
  /** The `queryText` under which the asking node caches it. */
  text?: string | undefined
}

/** A query for some shards of a type, numbered within their group. */
export interface ShardQuery {
  readonly type: string
  readonly plan: QueryPlan
  readonly shards: readonly number[]
}

const options = [
  'tenant',
  'where',
  'keys',
  'words',
  'orderBy',
  'descending',
  'limit',
  'after',
  'until',
  'offset',
  'groupBy',
  'sum',
  'count',
  'staleMs',
  'timeoutMs',
  'allowIncomplete',
] satisfies (keyof Query)[]
const ranges = { gt: '>', gte: '>=', lt: '<', lte: '<=' } as const

/** @param scope a second `where` that must hold too @throws {Fault} `query-invalid` */
export function planQuery(type: string, query: Query, scope: unknown = {}): QueryPlan {
  const unknown = entriesOf(query, 'a query').find(([name]) => !(options as string[]).includes(name))
  if (unknown !== undefined)
    throw queryInvalid(`there is no option "${unknown[0]}"; use ${options.join(', ')}`)
  const { where = {}, orderBy = null, after = null, until = null, keys, groupBy, sum } = query
  for (const name of ['orderBy', 'groupBy', 'sum'] as const)
    if (typeof (query[name] ?? '') !== 'string') throw queryInvalid(`${name} must name one field`)
  if ((query.offset ?? 0) !== 0 && (after ?? until ?? null) !== null)
    throw queryInvalid('offset cannot be combined with after or until, because each page would skip rows')
  if (groupBy !== undefined && (orderBy ?? after ?? until ?? query.offset ?? query.descending) !== undefined)
    throw queryInvalid('groups are ordered by their size, and have no pages')
  const order = { orderBy, descending: flagOf('descending', query.descending) }
  const limit = countOf('limit', query.limit ?? queryRowsMax, queryRowsMax)
  const hasRows = groupBy === undefined && (sum === undefined || query.limit !== undefined)
  const { tenant } = query
  if (tenant !== undefined && !isTenantId(tenant)) throw queryInvalid('tenant must be the id of a tenant')
  const compared = [...entriesOf(where, 'where'), ...entriesOf(scope, 'where')]
  if (tenant !== undefined) compared.unshift([tenantField, tenant])
  return {
    ...(tenant !== undefined && { tenant }),
    conditions: [
      ...compared.flatMap(([field, value]) => conditionsOf(field, value)),
      ...wordConditions(query.words),
    ],
    ...('keys' in query && { paths: pathsOf(type, keys) }),
    ...order,
    limit: hasRows
      ? countOf('offset', query.offset ?? 0, queryOffsetMax) + (until === null ? limit : 2 * limit)
      : 0,
    after: after === null ? null : parseCursor(after, order),
    until: until === null ? undefined : parseCursor(until, order),
    groupBy: groupBy ?? undefined,
    sum: sum ?? undefined,
    count: flagOf('count', query.count),
    staleMs: countOf('staleMs', query.staleMs ?? 0, Number.MAX_SAFE_INTEGER),
    timeoutMs: countOf('timeoutMs', query.timeoutMs ?? queryTimeoutMsDefault, Number.MAX_SAFE_INTEGER),
    allowIncomplete: flagOf('allowIncomplete', query.allowIncomplete),
  }
}

/** Negative if the first place comes first in the query's order. */
export function comparePlaces({ descending }: QueryPlan, a: Place, b: Place): number {
  return (descending ? -1 : 1) * (Buffer.compare(a.sort, b.sort) || Number(a.id > b.id) - Number(a.id < b.id))
}

export function isOnPage(plan: QueryPlan, place: Place): boolean {
  const { after, until } = plan
  return (
    (after === null || comparePlaces(plan, place, after) > 0) &&
    (until === undefined || comparePlaces(plan, place, until) <= 0)
  )
}

/** The fields that decide which entities match, their order, and the aggregates. */
export function usedFields({ conditions, orderBy, groupBy, sum }: QueryPlan): string[] {
  return [...conditions.map(({ field }) => field), orderBy, groupBy, sum]
    .filter((field) => typeof field === 'string')
    .filter((field) => field !== searchField)
}

export function isAggregate({ groupBy, sum }: QueryPlan): boolean {
  return (groupBy ?? sum) !== undefined
}

export function hasWords({ conditions }: QueryPlan): boolean {
  return conditions.some(({ field }) => field === searchField)
}

/** Refuses undefined, which must not widen a query to everything. */
function pathsOf(name: string, keys: unknown): string[] {
  const distinct = Array.isArray(keys) ? new Set<unknown>(keys) : undefined
  if (
    distinct === undefined ||
    distinct.size > queryValuesMax ||
    distinct.values().some((key) => typeof key !== 'string')
  )
    throw queryInvalid(`keys must be a list of at most ${queryValuesMax} strings`)
  return [...distinct].flatMap((key) => {
    try {
      return entityPath({ name }, key)
    } catch {
      // No entity can have this key.
      return []
    }
  })
}

function wordConditions(text: unknown = ''): Condition[] {
  if (text === '') return []
  const words = typeof text === 'string' && text.length <= 1_000 ? wordsOf(text) : undefined
  if (words === undefined || words.length > queryWordsMax)
    throw queryInvalid(`words must be a text of at most ${queryWordsMax} words and 1000 characters`)
  // Only an empty search matches everything. One of nothing but punctuation matches nothing.
  if (words.length === 0 && String(text).trim() !== '') words.push('')
  return words.map((word) => ({ field: searchField, operator: 'contains', keys: [sortKey(word)] }))
}

export function cursorAfter(
  { sort, id }: Place,
  { orderBy, descending }: Pick<QueryPlan, 'orderBy' | 'descending'>,
): string {
  return Buffer.from(JSON.stringify([orderBy, descending, toHex(sort), id])).toString('base64url')
}

function parseCursor(cursor: string, order: Pick<QueryPlan, 'orderBy' | 'descending'>): Place {
  try {
    const [orderBy, descending, sort, id] = JSON.parse(
      Buffer.from(cursor, 'base64url').toString(),
    ) as unknown[]
    if (
      orderBy === order.orderBy &&
      descending === order.descending &&
      typeof id === 'string' &&
      /^[!-~]+$/.test(id)
    )
      return { sort: fromHex(sort as string), id }
  } catch {
    // Reported below.
  }
  throw queryInvalid('after is not the "next" of a query with the same order')
}

function conditionsOf(field: string, given: unknown): Condition[] {
  if (typeof given !== 'object' || given === null || given instanceof Date)
    return [{ field, operator: '=', keys: [keyOf(field, given)] }]
  const operators = entriesOf(given, `the comparison of "${field}"`)
  if (operators.length === 0) throw queryInvalid(`the comparison of "${field}" is empty`)
  return operators.flatMap(([operator, value]): Condition[] => {
    if (operator === 'eq' || operator === 'ne')
      return [{ field, operator: operator === 'eq' ? '=' : '<>', keys: [keyOf(field, value)] }]
    if (operator === 'contains') return [{ field, operator, keys: [keyOf(field, value)] }]
    if (operator !== 'in' && operator !== 'containsAny') return rangeOf(field, operator, value)
    if (!Array.isArray(value) || value.length > queryValuesMax)
      throw queryInvalid(`"${operator}" of "${field}" must be a list of at most ${queryValuesMax} values`)
    return [
      {
        field,
        ...(operator === 'in' ? { operator } : { operator: 'contains', isAny: true }),
        keys: Array.from(value, (one) => keyOf(field, one)),
      },
    ]
  })
}

function rangeOf(field: string, operator: string, value: unknown): Condition[] {
  if (operator !== 'prefix' && !Object.hasOwn(ranges, operator))
    throw queryInvalid(
      `"${operator}" of "${field}" is not one of eq, ne, in, gt, gte, lt, lte, prefix, contains and containsAny`,
    )
  if (value === null || (operator === 'prefix' && typeof value !== 'string'))
    throw queryInvalid(
      `"${operator}" of "${field}" cannot be ${value === null ? 'null' : `a ${typeof value}`}`,
    )
  if (typeof value === 'string' && value.length > orderedCharactersMax)
    throw queryInvalid(`"${operator}" of "${field}" has more than ${orderedCharactersMax} characters`)
  const key = keyOf(field, value)
  const start = operator === 'prefix' ? key : key.subarray(0, 1)
  const [lower, upper]: [Condition, Condition] = [
    { field, operator: '>=', keys: [start] },
    { field, operator: '<', keys: [keyAfterPrefix(start)] },
  ]
  if (operator === 'prefix') return [lower, upper]
  // The bound on the other side keeps the range within the value's type.
  return [
    { field, operator: ranges[operator as keyof typeof ranges], keys: [key] },
    operator.startsWith('g') ? upper : lower,
  ]
}

/** Refuses undefined: a variable that was never set must not widen a query to everything. */
function keyOf(field: string, value: unknown): Uint8Array {
  const key = sortKey(value)
  if (value !== undefined && isComparable(key)) return key
  throw queryInvalid(`"${field}" must be compared with a string, number, big integer, boolean, date or null`)
}

function entriesOf(value: unknown, what: string): [string, unknown][] {
  if (typeof value === 'object' && value !== null && !(Symbol.iterator in value)) return Object.entries(value)
  throw queryInvalid(`${what} must be an object`)
}

function flagOf(name: string, value: unknown = false): boolean {
  if (typeof value === 'boolean') return value
  throw queryInvalid(`${name} must be true or false`)
}

function countOf(name: string, value: number, max: number): number {
  if (Number.isInteger(value) && value >= 0 && value <= max) return value
  throw queryInvalid(
    `${name} must be a whole number from 0${max === Number.MAX_SAFE_INTEGER ? '' : ` to ${max}`}`,
  )
}

export function queryInvalid(problem: string): Fault {
  return new Fault('query-invalid', `Cannot run the query: ${escapeText(problem, 400)}`, {
    hint: 'See docs/build/queries.md.',
  })
}
