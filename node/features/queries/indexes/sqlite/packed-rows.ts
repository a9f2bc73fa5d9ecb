// Rows on their way to the SQLite thread. Cloning makes an `ArrayBuffer` for each byte array, so they travel in one.
import type { Item, SqlValue } from '../../plan/index-items.ts'
import type { RowWrite } from '../index-database.ts'

type Row = RowWrite['rows'][number]
/** `true` and the length that follows it stand for the next part of `bytes`. */
type Word = string | number | null | true

export interface PackedRows extends Omit<RowWrite, 'rows'> {
  /** For each row: its id and seq, its values, the number of its items or null, and each item's place and key. */
  readonly words: readonly Word[]
  readonly bytes: Uint8Array
}

export function packRows({ rows, ...statement }: RowWrite): PackedRows {
  const words: Word[] = []
  const arrays: Uint8Array[] = []
  const add = (value: SqlValue): void => {
    if (value instanceof Uint8Array) {
      words.push(true, value.length)
      arrays.push(value)
    } else words.push(value)
  }
  for (const { id, seq, values, items } of rows) {
    words.push(id, seq)
    for (const value of values) add(value)
    words.push(items?.length ?? null)
    for (const item of items ?? []) item.forEach(add)
  }
  // `Buffer.concat` may return a part of a pool, all of which would be cloned.
  const bytes = new Uint8Array(arrays.reduce((sum, { length }) => sum + length, 0))
  let byteAt = 0
  for (const array of arrays) {
    bytes.set(array, byteAt)
    byteAt += array.length
  }
  return { ...statement, words, bytes }
}

/** The byte arrays of the rows are views of the one buffer. */
export function unpackRows({ words, bytes, ...statement }: PackedRows): RowWrite {
  let [wordAt, byteAt] = [0, 0]
  const next = (): SqlValue => {
    const word = words[wordAt++] as Word
    return word === true ? bytes.subarray(byteAt, (byteAt += words[wordAt++] as number)) : word
  }
  const nextItem = (): Item => [next() as number, next() as Uint8Array]
  const rows: Row[] = []
  while (wordAt < words.length) {
    const [id, seq, values, length] = [next(), next(), statement.columns.map(next), next()]
    const items = length === null ? undefined : Array.from({ length: length as number }, nextItem)
    rows.push({ id: id as string, seq: seq as number, values, items })
  }
  return { ...statement, rows }
}
