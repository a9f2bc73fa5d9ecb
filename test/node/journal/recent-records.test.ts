// The records that a journal keeps in memory, against a list of all records.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { RecentRecords } from '../../../node/journal/recent-records.ts'
import { appendOf } from '../../contracts/journal-writer.ts'

function journal() {
  const [recent, all] = [new RecentRecords(), [] as { id: string; position: number }[]]
  return {
    recent,
    tip: () => all.length + 1,
    append(type: string, count: number, bytes = 1) {
      const append = { ...appendOf('', 1, 1), body: new Uint8Array(bytes) }
      for (let made = 0; made < count; made++) {
        const [id, position] = [`${type}/${all.length}`, all.length + 1]
        all.push({ id, position })
        recent.add({ ...append, id }, position)
      }
    },
    between: (from: number, to: number) =>
      all.filter(({ id, position }) => id.startsWith('a/') && position >= from && position < to),
  }
}
const named = (records) => records?.map(({ id, position }) => `${id} ${position}`).join()

test('an answer has exactly the records of its range, and an index that follows always gets one', () => {
  const step = fc.record({
    type: fc.constantFrom('a', 'a', 'b'),
    count: fc.oneof(fc.nat(3), fc.nat(1_500)),
    bytes: fc.constantFrom(1, 1, 2_000, 9_000),
    reader: fc.constantFrom('index', 'index', 'other index', 'cache', 'none'),
    back: fc.nat(2_000),
    tipLag: fc.nat(2),
  })
  fc.assert(
    fc.property(fc.array(step, { maxLength: 10 }), (steps) => {
      const { recent, append, tip, between } = journal()
      recent.take('a', { from: 1, to: 1 }, 1)
      let [position, takenTo] = [1, 1]
      for (const { type, count, bytes, reader, back, tipLag } of steps) {
        append(type, count, bytes)
        const [end, earlier] = [Math.max(takenTo, tip() - tipLag), Math.max(1, tip() - back)]
        if (reader === 'none') continue
        const from = reader === 'index' ? position : earlier
        const to = reader === 'index' ? Math.max(position, Math.min(end, earlier + 1_000)) : end
        const found = reader === 'cache' ? recent.since('a', from, end) : recent.take('a', { from, to }, end)
        if (found !== undefined || (reader !== 'cache' && from >= takenTo))
          expect(named(found)).toBe(named(between(from, to)))
        if (reader !== 'cache' && found !== undefined) takenTo = Math.max(takenTo, to)
        if (reader === 'index') position = to
      }
    }),
  )
})

test('an index that is far behind, or has met a failed append, gets answers again after reading the log', () => {
  const { recent, append, tip, between } = journal()
  recent.take('a', { from: 1, to: 1 }, 1)
  for (const lose of [() => append('a', 25_000), () => (append('a', 5), recent.clear())]) {
    const from = tip()
    lose()
    expect(recent.take('a', { from, to: tip() }, tip())).toBeUndefined()
    const next = tip()
    append('a', 3_000)
    expect(named(recent.take('a', { from: next, to: tip() }, tip()))).toBe(named(between(next, tip())))
  }
})
