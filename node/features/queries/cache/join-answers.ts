// Answers the two queries that join a page with other entities from rows in memory, without planning them:
// `{ keys }`, and `{ where: { FIELD: { in } }, groupBy: FIELD }` with strings. Anything unusual is left to the planner.
import { copyData } from '../../../../runtime/base/copy-data.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { isPlainObject } from '../../../../runtime/base/predicates.ts'
import { queryBytesMax } from '../indexes/index-reader.ts'
import { queryValuesMax } from '../plan/query-plan.ts'
import type { IndexFields, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { ShardSet } from '../plan/shard-set.ts'
import type { Row, RowMemory } from './row-memory.ts'

/** Call after a check. @returns undefined for any other query, and if memory lacks a part of the answer */
export function answerJoin(
  memory: RowMemory,
  type: string,
  query: unknown,
  shards: ShardSet,
): QueryResult | undefined {
  if (!isPlainObject(query)) return undefined
  let options = 0
  // Memory has no incomplete result, so it is the same with either value of `allowIncomplete`.
  for (const name in query) if (name !== 'allowIncomplete' || typeof query[name] !== 'boolean') options++
  const { keys, where, groupBy } = query
  if (options === 1 && areStrings(keys)) return withKeys(memory, type, keys, shards)
  if (options !== 2 || typeof groupBy !== 'string') return undefined
  const values = onlyMember(onlyMember(where, groupBy), 'in')
  return areStrings(values) ? counted(memory, groupBy, values, shards) : undefined
}

function withKeys(
  memory: RowMemory,
  name: string,
  keys: readonly string[],
  shards: ShardSet,
): QueryResult | undefined {
  const found: Row[] = []
  let bytes = 0
  for (const key of keys) {
    const row = memory.get(pathOf(name, key))
    if (row === undefined) return undefined
    row.isUsed = true
    if (row.data !== null && shards.has(row.shard)) found.push(row)
    bytes += row.data?.byteLength ?? 0
  }
  if (bytes > queryBytesMax) return undefined
  const ordered =
    found.length > 1 ? [...new Set(found)].toSorted((a, b) => (a.path < b.path ? -1 : 1)) : found
  const rows = ordered.map(({ key, fields }) => ({ key, fields: copyData(fields as IndexFields) }))
  return { rows, next: null, isComplete: true }
}

function counted(
  memory: RowMemory,
  field: string,
  values: readonly string[],
  shards: ShardSet,
): QueryResult | undefined {
  const grouped = memory.grouped(field)
  if (grouped === undefined || grouped.hasLists) return undefined
  const groups: { value: string; count: number }[] = []
  for (const value of new Set(values)) {
    const group = grouped.groups.get(value)
    if (group?.whole === undefined) return undefined
    let count = group.rows.size
    if (!shards.isAll) for (const { shard } of group.rows) if (!shards.has(shard)) count--
    if (count > 0) groups.push({ value, count })
  }
  groups.sort((a, b) => b.count - a.count || (a.value < b.value ? -1 : 1))
  return { rows: [], next: null, groups, isComplete: true }
}

/** Empty for a key that no entity can have. */
function pathOf(name: string, key: string): string {
  try {
    return entityPath({ name }, key)
  } catch {
    return ''
  }
}

function onlyMember(value: unknown, name: string): unknown {
  if (!isPlainObject(value)) return undefined
  const names = Object.keys(value)
  return names.length === 1 && names[0] === name ? value[name] : undefined
}

function areStrings(values: unknown): values is readonly string[] {
  if (!Array.isArray(values) || values.length > queryValuesMax) return false
  for (const value of values) if (typeof value !== 'string') return false
  return true
}
