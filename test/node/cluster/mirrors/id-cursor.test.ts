// Paged id lookups match a full scan.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { TopK } from '../../../../node/journal/index/top-k.ts'
import { IdCursor } from '../../../../node/cluster/mirrors/id-cursor.ts'
import type { JournalHead } from '../../../../runtime/contracts/journal.ts'

const names = fc.uniqueArray(
  fc.string({ unit: fc.constantFrom('a', 'b', '/'), minLength: 1, maxLength: 6 }),
  {
    maxLength: 200,
  },
)

test('finds the successor of each id', async () => {
  await fc.assert(
    fc.asyncProperty(names, names, async (known, asked) => {
      const sorted = known.toSorted()
      const next = new IdCursor({
        heads: (after = '', most) =>
          Promise.resolve(
            sorted
              .filter((id) => id > after)
              .slice(0, most)
              .map((id) => ({ id }) as JournalHead),
          ),
      })
      for (const name of asked.toSorted()) expect(await next.after(name)).toBe(sorted.find((id) => id > name))
    }),
  )
})

test('partial selection matches a full sort', () => {
  fc.assert(
    fc.property(names, names, fc.nat(30), (some, others, most) => {
      const firsts = new TopK(most, some)
      for (const name of others) if (firsts.isCandidate(name)) firsts.add(name)
      expect(firsts.list()).toEqual([...new Set([...some, ...others])].toSorted().slice(0, most))
    }),
  )
})
