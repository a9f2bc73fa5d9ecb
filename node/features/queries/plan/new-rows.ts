// Computes a page, a count or groups in memory: from all matches, or from a cached result and a new entity.
import { toHex } from '../../../../runtime/base/bytes/text-encodings.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import { meetsConditions, ownValue, placeOf } from './plan-matcher.ts'
import { comparePlaces, isAggregate, isOnPage } from './query-plan.ts'
import { listedMatchesMost } from './query-sql.ts'
import { itemKeys, missingKey, sortKey, typeOfKey } from './sort-key.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'
import type { Tally } from './aggregates.ts'
import type { Found } from './found.ts'
import type { QueryPlan } from './query-plan.ts'

export interface NewRow {
  readonly id: string
  readonly fields: IndexFields
  readonly data: Uint8Array
}

/** What the plan finds once the table has the row. @param found must be known not to include the entity */
export function withNewRow<Result extends Found>(found: Result, plan: QueryPlan, row: NewRow): Result {
  if (!meetsConditions(plan, row.fields)) return found
  invariant(!found.rows.some(({ id }) => id === row.id), 'A result already had the entity that was added')
  const place = placeOf(plan, row)
  const rows = [...found.rows]
  if (plan.limit > 0 && isOnPage(plan, place)) {
    const next = rows.findIndex((other) => comparePlaces(plan, place, other) < 0)
    rows.splice(next === -1 ? rows.length : next, 0, { ...place, data: row.data })
  }
  const displaced = rows.splice(plan.limit + 1)
  if (!plan.count && !isAggregate(plan)) return { ...found, rows }
  const counted = found.counted && new Set([...found.counted, row.id, ...displaced.map(({ id }) => id)])
  return {
    ...found,
    rows,
    total: found.total + Number(plan.count),
    tallies: found.tallies && withTalliesOf(row.fields, plan, found.tallies),
    counted: counted === undefined || counted.size > listedMatchesMost ? undefined : [...counted],
  }
}

/** What the plan finds if exactly these rows meet its conditions. */
export function foundAmong(matches: readonly NewRow[], plan: QueryPlan): Found {
  const page = (plan.limit === 0 ? [] : matches)
    .map((row) => Object.assign(placeOf(plan, row), { data: row.data }))
    .filter((row) => isOnPage(plan, row))
  return {
    rows: page.toSorted((a, b) => comparePlaces(plan, a, b)).slice(0, plan.limit + 1),
    total: plan.count ? matches.length : 0,
    tallies: isAggregate(plan) ? matches.flatMap(({ fields }) => talliesOf(fields, plan)) : undefined,
    counted: plan.count || isAggregate(plan) ? matches.map(({ id }) => id) : [],
  }
}

function talliesOf(fields: IndexFields, { groupBy, sum }: QueryPlan): Required<Tally>[] {
  const summand = sum === undefined ? missingKey : sortKey(ownValue(fields, sum))
  const value = groupBy === undefined ? undefined : ownValue(fields, groupBy)
  const groups = typeOfKey(sortKey(value)) === 'list' ? itemKeys(value) : [sortKey(value)]
  return [...new Map(groups.map((group) => [toHex(group), { group, summand, count: 1 }])).values()]
}

function withTalliesOf(fields: IndexFields, plan: QueryPlan, before: readonly Tally[]): Tally[] {
  const tallies = [...before]
  for (const { group, summand } of talliesOf(fields, plan)) {
    const index = tallies.findIndex(
      (tally) =>
        Buffer.compare(tally.group ?? missingKey, group) === 0 &&
        Buffer.compare(tally.summand ?? missingKey, summand) === 0,
    )
    tallies[index === -1 ? tallies.length : index] = {
      group,
      summand,
      count: (tallies[index]?.count ?? 0) + 1,
    }
  }
  return tallies
}
