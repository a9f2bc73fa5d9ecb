// Adds up sort keys. A call from SQLite costs more than reading a row, so one call gets all keys of a group.
import { queryTalliesMax } from '../../plan/query-sql.ts'
import { tags } from '../../plan/sort-key.ts'
import type { DatabaseSync } from 'node:sqlite'

export function integerTallies(matches: string, group: string): string {
  return `select ${group}unhex(value ->> 0) as summand, value ->> 1 as count,
      cast(value ->> 2 as real) as integers, cast(value ->> 3 as real) as magnitude
    from (select ${group}tallies_of(cast(group_concat(summand, '') as blob), count(*)) as tallies
      from (${matches}) ${group && 'group by 1'}), json_each(tallies) where value ->> 1 > 0`
}

export function withSums(database: DatabaseSync): DatabaseSync {
  database.function('tallies_of', (keys, count) => talliesOf((keys ?? []) as Uint8Array, count as number))
  return database
}

/** A missing value has no bytes, and a number nine. Any other value fails the sum, so the rest is not read. */
function talliesOf(joined: Uint8Array, count: number): string {
  const [keys, bits, others] = [Buffer.from(joined), Buffer.alloc(8), new Map<string, number>()]
  let [integers, magnitude, rest] = [0, 0, count]
  for (let at = 0; at < keys.length && others.size <= queryTalliesMax; at += 9) {
    if (keys[at] !== tags.number) return JSON.stringify([[`0${tags.other}`, count]])
    const [high, low] = [keys.readInt32BE(at + 1), keys.readInt32BE(at + 5)]
    bits.writeInt32BE(high < 0 ? high & 0x7f_ff_ff_ff : ~high)
    bits.writeInt32BE(high < 0 ? low : ~low, 4)
    const value = bits.readDoubleBE()
    if (Number.isSafeInteger(value)) [integers, magnitude] = [integers + value, magnitude + Math.abs(value)]
    else {
      const key = keys.toString('hex', at, at + 9)
      others.set(key, (others.get(key) ?? 0) + 1)
      rest--
    }
  }
  return JSON.stringify([...others, [null, rest, integers, magnitude]])
}
