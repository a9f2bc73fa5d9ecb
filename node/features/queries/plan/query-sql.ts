// Writes the SQL of a query, which is the same for SQLite and PostgreSQL. The index's table is `t`, and its items are `i`.
import { shardCount } from '../../../../runtime/cluster/placement/shard-of.ts'
import { searchField } from '../../../../runtime/durable/state/index-fields.ts'
import { firstOrderPlace, orderPrefix, wordsPlace } from './index-items.ts'
import { keyAfterPrefix, missingKey } from './sort-key.ts'
import type { SqlValue, TableLayout } from './index-items.ts'
import type { Condition, Place, QueryPlan } from './query-plan.ts'

/** Fields of one index, apart from those that it only carries. */
export const indexFieldsMax = 16
/** Different pairs of a group and a summed value that is no integer, among the matches of one node. */
export const queryTalliesMax = 100_000

/** A cached count or group of more matches is dropped by any change of its type. */
export const listedMatchesMost = 200

export type Statement = readonly [sql: string, values: readonly SqlValue[]]

/** A field without a column is missing in every row, like that of the next free place. */
export function columnOf({ fields }: TableLayout, field: string): string {
  return `f${fields.get(field) ?? Math.min(fields.size, indexFieldsMax - 1)}`
}

/** Each instance writes one statement. */
export class QuerySql {
  readonly #layout: TableLayout
  readonly #plan: QueryPlan
  readonly #shards: readonly number[]
  readonly #values: SqlValue[] = []

  constructor(layout: TableLayout, plan: QueryPlan, shards: readonly number[]) {
    this.#layout = layout
    this.#plan = plan
    this.#shards = shards
  }

  /** Selects one row more than the limit, if there is one. */
  rows(): Statement {
    const { orderBy, descending, after, until, limit, skippable = 0 } = this.#plan
    const sort = orderBy === null ? undefined : `t.${columnOf(this.#layout, orderBy)}`
    const scan = this.#orderedScan()
    const where = this.#where(scan?.condition)
    let order = sort === undefined ? ['t.id'] : [sort, 't.id']
    let placeOf = (place: Place): SqlValue[] => (sort === undefined ? [place.id] : [place.sort, place.id])
    if (scan !== undefined) {
      const { prefix } = scan
      const [lowest, highest] = descending ? [until, after] : [after, until]
      order = ['i.item', 'i.id']
      placeOf = (place) => [Buffer.concat([prefix, place.sort]), place.id]
      where.push(this.#joined(scan.place))
      // With two bounds on one side, SQLite might start its scan at the looser one.
      if (!lowest) where.push(`i.item >= ${this.#bound([prefix])}`)
      if (!highest) where.push(`i.item < ${this.#bound([keyAfterPrefix(prefix)])}`)
    }
    if (after !== null)
      where.push(`(${order.join()}) ${descending ? '<' : '>'} ${this.#bound(placeOf(after))}`)
    if (until !== undefined)
      where.push(`(${order.join()}) ${descending ? '>=' : '<='} ${this.#bound(placeOf(until))}`)
    // SQLite keeps the order of the tables of a cross join.
    const from = `${scan === undefined ? '' : `${this.#layout.items} i cross join `}${this.#layout.table} t`
    return [
      `select t.id, t.data${sort === undefined ? '' : `, ${sort} as sort`} from ${from} where ${where.join(' and ')}
      order by ${order.map((column) => column + (descending ? ' desc' : '')).join()} limit ${limit + 1 - skippable} offset ${skippable}`,
      this.#values,
    ]
  }

  count(): Statement {
    return [
      `select count(*) as total from ${this.#layout.table} t where ${this.#where().join(' and ')}`,
      this.#values,
    ]
  }

  /**
   * Counts the matches for each pair of a group and a summed value. Adding the values up afterwards gives every store the
   * same sum, which floating-point addition in their own orders would not.
   * @param ofMembers groups by the members of a list instead of by the field's column
   */
  tallies(ofMembers: boolean): Statement {
    const { columns, source } = this.#tallied(ofMembers)
    return [
      `select ${columns.join()}, count(*) as count from ${source}
      group by ${columns.map((_, index) => index + 1).join()} limit ${queryTalliesMax + 1}`,
      this.#values,
    ]
  }

  /** Like `tallies`, but adds up the integers of each group. */
  integerTallies(ofMembers: boolean, write: (matches: string, group: string) => string): Statement {
    const { columns, source } = this.#tallied(ofMembers)
    const group = this.#plan.groupBy === undefined ? '' : '"group", '
    const tallies = write(`select ${columns.join()} from ${source}`, group)
    return [`${tallies} limit ${queryTalliesMax + 1}`, this.#values]
  }

  /** Like `tallies`, with a tally and a path for each match. Selects one more than `listedMatchesMost`, if there is one. */
  matches(ofMembers: boolean): Statement {
    const { columns, source } = this.#tallied(ofMembers)
    return [
      `select ${['t.id', ...columns].join()}, 1 as count from ${source} limit ${listedMatchesMost + 1}`,
      this.#values,
    ]
  }

  #tallied(ofMembers: boolean): { columns: string[]; source: string } {
    const { table, items, fields } = this.#layout
    const { groupBy, sum } = this.#plan
    const columns = [
      ...(groupBy === undefined
        ? []
        : [`${ofMembers ? 'i.item' : `t.${columnOf(this.#layout, groupBy)}`} as "group"`]),
      ...(sum === undefined ? [] : [`t.${columnOf(this.#layout, sum)} as summand`]),
    ]
    const where = [...this.#where(), ...(ofMembers ? [this.#joined(fields.get(groupBy ?? '') ?? -1)] : [])]
    return { columns, source: `${table} t${ofMembers ? `, ${items} i` : ''} where ${where.join(' and ')}` }
  }

  /** A declared order with a list among its fields, if the query fixes all of them but the last. */
  #orderedScan(): { condition: Condition; place: number; prefix: Uint8Array } | undefined {
    const { conditions, orderBy, paths, allowIncomplete } = this.#plan
    // The rows that a rebuild has taken from an earlier release lack these items.
    if (paths !== undefined || allowIncomplete) return undefined
    for (const [index, order] of this.#layout.orders.entries()) {
      const fixed = order
        .slice(0, -1)
        .map((name) =>
          conditions.find(
            ({ field, operator, keys }) =>
              field === name && keys.length === 1 && (operator === '=' || operator === 'contains'),
          ),
        )
      const [condition, ...further] = fixed.filter((one) => one?.operator === 'contains')
      if (
        order.at(-1) === orderBy &&
        !fixed.includes(undefined) &&
        condition !== undefined &&
        further.length === 0
      )
        return {
          condition,
          place: firstOrderPlace + index,
          prefix: orderPrefix(fixed.map((one) => one?.keys[0] ?? missingKey)),
        }
    }
    return undefined
  }

  #where(scanned?: Condition): string[] {
    const { conditions, paths } = this.#plan
    const { items, name, fields } = this.#layout
    // One list leads to the rows, and any other is only looked up for them.
    const leading =
      scanned ??
      (paths === undefined ? conditions.find(({ operator }) => operator === 'contains') : undefined)
    const comparisons = conditions.flatMap((condition) => {
      const { field, operator, keys } = condition
      if (condition === scanned) return []
      if (keys.length === 0) return 'false'
      if (operator !== 'contains')
        return `t.${columnOf(this.#layout, field)} ${operator} ${this.#bound(keys)}`
      const place = field === searchField ? wordsPlace : (fields.get(field) ?? -1)
      const members = `from ${items} m where m.table_name = '${name}' and m.place = ${place} and m.item in ${this.#bound(keys)}`
      return condition === leading
        ? `(t.id, t.stamp) in (select m.id, m.seq ${members})`
        : `exists (select 1 ${members} and m.id = t.id and m.seq = t.stamp)`
    })
    return [
      't.data is not null',
      't.problem is null',
      ...(this.#shards.length === shardCount ? [] : [`t.shard in (${this.#shards.join()})`]),
      ...comparisons,
      ...(paths === undefined ? [] : [paths.length === 0 ? 'false' : `t.id in ${this.#bound(paths)}`]),
    ]
  }

  #joined(place: number): string {
    return `i.table_name = '${this.#layout.name}' and i.place = ${place} and i.id = t.id and i.seq = t.stamp`
  }

  #bound(values: readonly SqlValue[]): string {
    return `(${values.map((value) => `$${this.#values.push(value)}`).join()})`
  }
}
