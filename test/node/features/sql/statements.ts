// Generates statements over the clinic's tables, in the SQL that DuckDB and PostgreSQL have in common.
import type { Dice } from '../../../properties/patches/changes.ts'

export const names = ['Ada', 'ada', 'Bo', 'Zoë', 'Äbi', "O'Neil", '100%', 'a_b', '名前', '😀', '', null]
export const dayOf = (r: Dice) => new Date(Date.UTC(2024, 11, 20) + r(60) * 86_400_000 + r(4) * 21_600_001)
/** Quarters add up exactly in any order. */
export const priceOf = (r: Dice) => (r(80) - 10) / 4

/** @returns a statement with a total order, with `?` in the place of each value */
export function statementOf(r: Dice): { text: string; values: unknown[] } {
  const values: unknown[] = []
  const pick = <T>(...choices: T[]): T => choices[r(choices.length)] as T
  /** Only the chosen text is made, so that the values are in the order of their places. */
  const one = (...texts: (string | (() => string))[]): string => {
    const text = pick(...texts)
    return typeof text === 'string' ? text : text()
  }
  const bind = (value: unknown, type: string) => (values.push(value), `?::${type}`)
  const compare = () => pick('=', '<>', '<', '>=')
  const condition = (depth = 2): string =>
    depth > 0 && r(3) === 0
      ? `${pick('', 'not ')}(${condition(depth - 1)} ${pick('and', 'or')} ${condition(depth - 1)})`
      : one(
          () => `v.price ${compare()} ${bind(priceOf(r), 'float8')}`,
          () => `v.start ${compare()} ${bind(dayOf(r), 'timestamptz')}`,
          () => `c.name ${compare()} ${bind(pick(...names), 'text')}`,
          () => `c.name like ${bind(pick('%o%', '_d_', '%ë', '%'), 'text')}`,
          () => `c."isActive" is distinct from ${bind(r(2) === 0, 'boolean')}`,
          () => `c.points ${compare()} ${bind(String(BigInt(r(5)) * 2n ** 60n), 'decimal(38)')}`,
          `${pick('c.name', 'v.price', 'c._key')} is ${pick('', 'not ')}null`,
          'c.since < v.start',
          `v.customer ${pick('', 'not ')}in (select _key from customer where "isActive")`,
          'exists (select 1 from calendar_visits w where w.customer = v.customer and w.price > v.price)',
        )
  const group = () =>
    pick(
      'c.name',
      'v._key',
      'c."isActive"',
      'length(c.name)::int',
      'extract(year from v.start)::int',
      "date_trunc('month', v.start)",
      "case when v.price > 8 then 'dear' when v.price > 0 then 'cheap' end",
    )
  const total = () =>
    pick(
      'sum(v.price)',
      'count(*)::int',
      'count(distinct c._key)::int',
      'max(v.start)',
      'min(c.name)',
      'sum(c.points)::text',
      'sum(v.price) filter (where c."isActive")',
    )
  const from = () =>
    `from calendar_visits v ${pick('', 'left', 'right', 'full')} join customer c on c._key = v.customer
    where ${one('true', condition, condition)}`
  const rows = one(
    () => `select ${pick('', 'distinct')} ${group()} as a, v.start as b, v.price as c ${from()}`,
    () => `select ${group()} as a, ${total()} as b, ${total()} as c ${from()} group by 1`,
    () =>
      `select ${group()} as a, ${group()} as b, ${total()} as c ${from()} group by 1, 2 having count(*) > 1`,
    () =>
      `select c.name as a, v._id as b, ${pick('rank()', 'count(*)', 'sum(v.price)')}
      over (partition by ${group()} order by v.start nulls last)::float8 as c ${from()}`,
    () =>
      `select _key as a, name as b, 0::float8 as c from customer
      ${pick('union', 'union all', 'except')} select v.customer, c.name, coalesce(v.price, 0) ${from()}`,
  )
  const order = ['a', 'b', 'c'].map((name) => `${name} ${pick('asc', 'desc')} nulls ${pick('first', 'last')}`)
  const page = one('', () => `limit ${bind(1 + r(20), 'int')} offset ${r(4)}`)
  return { text: `with found as (${rows}) select * from found order by ${order.join(', ')} ${page}`, values }
}
