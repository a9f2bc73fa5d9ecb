// A claim without a lookup finds what a lookup would: through checkpoints, restarts and crashes.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { BloomFilter } from '../../../../runtime/base/bloom-filter.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { Writer } from '../../../contracts/journal-writer.ts'
import { JournalPlace } from '../journal-environment.ts'

const write = (journal, id, claim, kind) =>
  new Promise((resolve) => {
    const [{ epoch }, seq] = [claim, claim.seq + 1]
    const body = Buffer.from(`${id} ${seq}`)
    journal.append(
      { id, epoch, seq, kind, atMs: 1, tags: [], body, keepFrom: kind === 'commit' ? undefined : seq },
      resolve,
    )
    journal.release(id, epoch)
  })

const step = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({ key: fc.nat(9), kind: fc.constantFrom('whole', 'commit', 'end', 'unused') }),
  },
  fc.constantFrom('close', 'die', 'crash'),
)

test('each claim gives the records of a plain model', async () => {
  let unused = 0
  await fc.assert(
    fc.asyncProperty(
      fc.array(step, { minLength: 20, maxLength: 60 }),
      fc.constantFrom(1, 600, 100_000),
      async (steps, bytes) => {
        const place = new JournalPlace()
        place.checkpointBytes = bytes
        let journal = await place.open()
        const model = new Map<string, { seq: number; texts: string[] }>()
        for (const one of steps) {
          if (typeof one === 'string') {
            if (one === 'die') place.die()
            else if (one === 'crash') place.crash(seededRandom(bytes))
            else await journal.close()
            journal = await place.open()
            continue
          }
          const id = `order/${one.key}`
          const { seq, texts } = model.get(id) ?? { seq: 0, texts: [] }
          const found: string[] = []
          const take = (records) => void found.push(...records.map(({ body }) => String(Buffer.from(body))))
          const claim =
            one.kind === 'unused' ? journal.claimUnused(id) : await journal.recover(id, undefined, take)
          if (claim === undefined) continue
          if (one.kind === 'unused') unused++
          expect([claim.seq, found]).toEqual([seq, texts])
          const kind = one.kind === 'unused' ? 'whole' : one.kind
          expect(await write(journal, id, claim, kind)).toBeUndefined()
          const text = `${id} ${seq + 1}`
          model.set(id, { seq: seq + 1, texts: { whole: [text], commit: [...texts, text], end: [] }[kind]! })
        }
        await journal.close()
      },
    ),
    { numRuns: 30 },
  )
  expect(unused).toBeGreaterThan(5)
})

test('a start lists no heads, and lookups of new keys pay for listing them', async () => {
  const place = new JournalPlace()
  let journal = await place.open()
  const ids = Array.from({ length: 3_000 }, (_, key) => `order/${key}`)
  await Promise.all(
    ids.map(async (id) => write(journal, id, await journal.recover(id, undefined, () => {}), 'whole')),
  )
  await journal.close()
  journal = await place.open()
  let lookups = 0
  while (journal.claimUnused('order/new') === undefined) {
    expect(journal.claimUnused(ids[(lookups * 37) % ids.length]!)).toBeUndefined()
    await Writer.open(journal, `other/${lookups++}`)
  }
  expect(lookups).toBeGreaterThan(100)
  expect(lookups).toBeLessThan(200)
  expect(ids.filter((id) => journal.claimUnused(id) !== undefined)).toEqual([])
  // It is claimed now, and a second claim would fence the first.
  expect(journal.claimUnused('order/new')).toBeUndefined()
  await journal.close()
})

test('the filter has every entry, and few others', () => {
  const [filter, random] = [new BloomFilter(), seededRandom(1)]
  const entry = (): [number, number] => [random.integer(2 ** 32), random.integer(2 ** 32)]
  const entries = Array.from({ length: 50_000 }, entry)
  for (const one of entries) filter.add(...one)
  expect(entries.filter((one) => filter.lacks(...one))).toEqual([])
  expect(Array.from({ length: 10_000 }, entry).filter((one) => !filter.lacks(...one)).length).toBeLessThan(50)
})
