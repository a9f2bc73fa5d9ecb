// An import gives the same journal however few of its actors fit in memory, and however late their snapshots come.
import { expect, test } from 'vitest'
import { parseLine, recordText } from '../../../node/journal/import-export/export-line.ts'
import { Importer } from '../../../node/journal/import-export/importer.ts'
import { BodyCodec } from '../../../node/journal/commit-codec.ts'
import { JournalPlace } from './journal-environment.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'

const codec = new BodyCodec(String)

async function importInto(journal, records, capacity) {
  const importer = new Importer(
    { journal, codec, clock: new SystemClock(), refAt: String, isAlive: () => false },
    capacity,
  )
  importer.wake('a1', 77)
  for (const [number, [id, seq, kind]] of records.entries()) {
    const commit = kind === 'commit' ? { events: [['set', seq, 1]] } : { state: { version: 1, data: seq } }
    const text = recordText(
      {
        id,
        seq,
        kind,
        position: number + 1,
        epoch: 1,
        atMs: seq,
        tags: [],
        body: codec.encode(commit, 'test'),
      },
      codec,
    )
    await importer.take(parseLine(text, number).record, { text, number })
  }
  await importer.finish()
  importer.release()
  return importer.counts
}

const originalNumbers = async (journal, id) => (await journal.read(id, 1, 100)).map(({ atMs }) => atMs)

test.each([3, 1_000])(
  'imports and resumes interleaved actors with %i of them in memory',
  async (capacity) => {
    const journal = await new JournalPlace().open()
    const ids = Array.from({ length: 20 }, (_, index) => `a${index}`)
    const records = [
      [6, 'commit'],
      [5, 'snapshot'],
      [7, 'commit'],
      [8, 'commit'],
    ].flatMap((rest) => ids.map((id) => [id, ...rest]))
    const counts = { loose: 0, actors: 20, renumbered: 20 }
    expect(await importInto(journal, records.slice(0, 60), capacity)).toEqual({
      ...counts,
      records: 60,
      present: 0,
    })
    expect(await importInto(journal, records, capacity)).toEqual({ ...counts, records: 20, present: 60 })
    for (const id of ids) expect(await originalNumbers(journal, id)).toEqual([5, 6, 7, 8])
    expect(await journal.wakes(100, 10)).toEqual([{ id: 'a1', wakeMs: 77 }])
    await journal.close()
  },
)

test('keeps a commit that precedes its snapshot, while 10,000 others wait for theirs', async () => {
  const journal = await new JournalPlace().open()
  const waiting = Array.from({ length: 10_000 }, (_, index) => ['other', index + 2, 'commit'])
  const records = [...waiting, ['a', 6, 'commit'], ['a', 5, 'snapshot'], ['other', 10_001, 'snapshot']]
  expect(await importInto(journal, records)).toMatchObject({ records: 3, loose: 0 })
  expect(await originalNumbers(journal, 'a')).toEqual([5, 6])
  await journal.close()
})
