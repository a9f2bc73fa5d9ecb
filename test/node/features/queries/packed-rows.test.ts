// Rows reach the SQLite thread as they were sent.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { packRows, unpackRows } from '../../../../node/features/queries/indexes/sqlite/packed-rows.ts'

// A key may be a view of a larger buffer.
const bytes = fc.tuple(fc.uint8Array(), fc.nat(3)).map(([array, start]) => array.subarray(start))
const value = fc.oneof(fc.string(), fc.double(), fc.constant(null), bytes)
const plain = { noNullPrototype: true }

test('unpacking a clone of packed rows gives the rows', () => {
  const write = fc.integer({ min: 1, max: 6 }).chain((length) => {
    const row = {
      id: fc.string(),
      seq: fc.nat(),
      values: fc.array(value, { minLength: length, maxLength: length }),
      items: fc.option(fc.array(fc.tuple(fc.nat(120), bytes)), { nil: undefined }),
    }
    const columns = Array.from({ length }, (_, place) => `f${place}`)
    return fc
      .array(fc.record(row, plain))
      .map((rows) => ({ name: 't', columns, rows, onConflict: 'do nothing' }))
  })
  fc.assert(
    fc.property(write, (sent) => {
      expect(unpackRows(structuredClone(packRows(sent)))).toStrictEqual(sent)
    }),
  )
})
