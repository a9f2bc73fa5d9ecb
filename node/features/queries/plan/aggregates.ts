// Computes the groups and sums of a query from the tallies of all nodes.
import { toHex } from '../../../../runtime/base/bytes/text-encodings.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { queryInvalid, queryRowsMax } from './query-plan.ts'
import { queryTalliesMax } from './query-sql.ts'
import { missingKey, orderedCharactersMax, valueOfKey } from './sort-key.ts'
import type { QueryGroup, QueryResult } from '../../../../runtime/contracts/query.ts'
import type { QueryPlan } from './query-plan.ts'

/** How many matches have these sort keys in the fields `groupBy` and `sum`. */
export interface Tally {
  readonly group?: Uint8Array
  readonly summand?: Uint8Array
  readonly count: number
}

/** @throws {Fault} `query-invalid` `query-too-large` */
export function aggregate(
  { groupBy, sum }: QueryPlan,
  tallies: readonly Tally[],
  limit: number | undefined,
): Pick<QueryResult, 'groups' | 'sum'> {
  if (groupBy === undefined) return sum === undefined ? {} : { sum: sumOf(sum, tallies) }
  const byValue = [...Map.groupBy(tallies, ({ group = missingKey }) => toHex(group))].toSorted(([a], [b]) =>
    a < b ? -1 : 1,
  )
  if (limit === undefined && byValue.length > queryRowsMax)
    throw aggregateTooLarge(`it has more than ${queryRowsMax} groups and no limit`)
  const groups = byValue.map(([, own]): QueryGroup => {
    const value = valueOfKey(own[0]?.group ?? missingKey)
    if (value === undefined)
      throw queryInvalid(
        `"${groupBy}" holds an object, NaN or a string of more than ${orderedCharactersMax} characters, which forms no group`,
      )
    const count = own.reduce((total, tally) => total + tally.count, 0)
    return sum === undefined ? { value, count } : { value, count, sum: sumOf(sum, own) }
  })
  return { groups: groups.toSorted((a, b) => (b.sum ?? b.count) - (a.sum ?? a.count)).slice(0, limit) }
}

/** @throws {Fault} `query-too-large` if the statement has reached its limit */
export function allTallies<T>(tallies: T[]): T[] {
  if (tallies.length <= queryTalliesMax) return tallies
  throw aggregateTooLarge(
    `its matches have more than ${queryTalliesMax} different values, counted separately in each group`,
  )
}

/** Adds the integers exactly, and then the other values in their order, so that the result does not depend on which node has which. */
function sumOf(field: string, tallies: readonly Tally[]): number {
  const counts = new Map<number, number>()
  for (const { summand = missingKey, count } of tallies) {
    const value = valueOfKey(summand)
    if (typeof value === 'number') counts.set(value, (counts.get(value) ?? 0) + count)
    else if (value !== null)
      throw queryInvalid(`"${field}" holds a value that is not a number, so it has no sum`)
  }
  const { integers = [], others = [] } = Object.groupBy(counts, ([value]) =>
    Number.isSafeInteger(value) ? 'integers' : 'others',
  )
  const exact = integers.reduce((total, [value, count]) => total + BigInt(value) * BigInt(count), 0n)
  if (others.length === 0 && BigInt(Number(exact)) !== exact)
    throw aggregateTooLarge(`the sum of "${field}" is ${exact}, which a number cannot hold exactly`)
  return others
    .toSorted(([a], [b]) => a - b)
    .reduce((total, [value, count]) => total + value * count, Number(exact))
}

function aggregateTooLarge(problem: string): Fault {
  return new Fault('query-too-large', `Cannot group or sum a query: ${problem}`, {
    hint: 'Narrow it with "where", or keep the total in an entity. "limit" only shortens the list of groups.',
  })
}
