// The rows of `query_items`: the members of an entity's lists, its words, and the members again for each compound order.
import { toBase64 } from '../../../../runtime/base/bytes/text-encodings.ts'
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import { searchField } from '../../../../runtime/durable/state/index-fields.ts'
import { itemKeys, sortKey } from './sort-key.ts'
import { wordsOf } from './words.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'

/** The `place` of a list's members is that of its column, which is lower than these. */
export const wordsPlace = 99
export const firstOrderPlace = 100

export type Item = readonly [place: number, key: Uint8Array]

export interface TableLayout {
  readonly name: string
  /** The names of the table and of `query_items`, with their schema. */
  readonly table: string
  readonly items: string
  /** The place of each field's column. */
  readonly fields: ReadonlyMap<string, number>
  readonly orders: readonly (readonly string[])[]
}

export interface RowItems {
  /** Equal if the items are, so that unchanged ones need not be written. Null if there are none. */
  readonly digest: string | null
  readonly list: () => Item[]
}

const noItems: RowItems = { digest: null, list: () => [] }

export function itemsOf({ fields: places, orders }: TableLayout, fields: IndexFields | null): RowItems {
  const members: Item[] = []
  for (const [name, place] of places) for (const key of itemKeys(fields?.[name])) members.push([place, key])
  if (members.length > 0)
    for (const [index, order] of orders.entries()) {
      const keys = order.map((name) => sortKey(fields?.[name]))
      for (const [position, name] of order.slice(0, -1).entries())
        for (const key of itemKeys(fields?.[name]))
          members.push([
            firstOrderPlace + index,
            Buffer.concat([orderPrefix(keys.with(position, key).slice(0, -1)), ...keys.slice(-1)]),
          ])
    }
  const text = String(fields?.[searchField] ?? '')
  if (members.length + text.length === 0) return noItems
  const described = members.map(([place, key]) => `${place} ${toBase64(key)}`).join()
  return {
    digest: digestOf(`${described}\n${text}`),
    list: () => [...members, ...wordsOf(text).map((word): Item => [wordsPlace, sortKey(word)])],
  }
}

/** Each key follows its length, so the items with one prefix form a range, in the order of the key that comes last. */
export function orderPrefix(keys: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat(keys.flatMap((key) => [Uint8Array.of(key.length >> 8, key.length & 0xff), key]))
}

export type SqlValue = string | number | Uint8Array | null
