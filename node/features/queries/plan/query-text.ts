// Names a query without planning it, and copies its result, so that a repeated query costs little more than that copy.
import { copyData } from '../../../../runtime/base/copy-data.ts'
import { toBase64 } from '../../../../runtime/base/bytes/text-encodings.ts'
import { isPlainObject } from '../../../../runtime/base/predicates.ts'
import type { QueryResult } from '../../../../runtime/contracts/query.ts'
import type { QueryPlan } from './query-plan.ts'

/** Equal only for equal queries. Undefined for one with a value that JSON would confuse with another, such as a date. */
export function queryText(query: unknown): string | undefined {
  if (!isPlainObject(query)) return undefined
  // An undefined option is the same as none, but `keys` and `where` refuse undefined.
  for (const name in query)
    if ((query[name] !== undefined || name === 'keys') && !isExactInJson(query[name], 3)) return undefined
  return JSON.stringify(query)
}

export function copyResult(result: QueryResult): QueryResult {
  const copy = { ...result }
  copy.rows = result.rows.map(({ key, fields }) => ({ key, fields: copyData(fields) }))
  if (result.groups !== undefined) copy.groups = result.groups.map((group) => copyData(group))
  return copy
}

function isExactInJson(value: unknown, depthLeft: number): boolean {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return true
  if (typeof value !== 'object' || depthLeft === 0) return Number.isFinite(value)
  const members: unknown[] = Array.isArray(value)
    ? value
    : isPlainObject(value)
      ? Object.values(value)
      : [undefined]
  for (const member of members) if (!isExactInJson(member, depthLeft - 1)) return false
  return true
}

/** The key of a query's result, from its `queryText`. */
export function textKey(text: string, shards: string): string {
  return shards === 'all' ? text : shards + text
}

/** @param shards identifies the shards that the result covers */
export function resultKey(plan: QueryPlan, shards: string): string {
  if (plan.text !== undefined) return textKey(plan.text, shards)
  const { conditions, paths, orderBy, descending, limit, after, until, count, groupBy, sum } = plan
  const compared = conditions.map(({ field, operator, keys }) => [
    field,
    operator,
    keys.map((key) => toBase64(key)),
  ])
  const bounds = [after, until].map((place) => place && [place.id, toBase64(place.sort)])
  return JSON.stringify([
    compared,
    paths,
    orderBy,
    descending,
    limit,
    bounds,
    count,
    groupBy,
    sum,
    shards,
    plan.skippable,
  ])
}
