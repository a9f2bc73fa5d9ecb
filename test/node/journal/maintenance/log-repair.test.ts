// A damaged log is rewritten from the index. The oracle is the journal before the damage.
import { expect, test } from 'vitest'
import { appendTo } from '../../../../runtime/durable/stream-writes.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { JournalPlace } from '../journal-environment.ts'
import { decodeSegmentHeader, encodeSegmentHeader } from '../../../../node/journal/log/segment-header.ts'
import type { DiskJournal } from '../../../../node/journal/disk-journal.ts'

const ids = ['events', 'saved', 'ending']

async function filled(seed: number) {
  const [place, random] = [new JournalPlace(), seededRandom(seed)]
  place.segmentBytes = 700
  const journal = await place.open()
  for (let step = 0; step < 50; step++) {
    const id = step < 12 ? 'events' : ids[random.integer(3)]!
    const { epoch, seq: last } = await journal.recover(id, undefined, () => {})
    const kind = id === 'saved' ? 'whole' : id === 'ending' && random.integer(5) === 0 ? 'end' : 'commit'
    await appendTo(journal, {
      id,
      epoch,
      seq: last + 1,
      kind,
      atMs: step,
      tags: ['tag'],
      body: Buffer.from(`record ${step}.`),
      ...(kind === 'whole' && { keepFrom: last + 1 }),
      ...(random.integer(6) === 0 && { wakeMs: 1_000 + step }),
    })
    journal.release(id, epoch)
  }
  return { place, journal, random }
}

async function contents(journal: DiskJournal) {
  const records = (await Promise.all(ids.map((id) => journal.read(id, 1, 100)))).flat()
  return {
    records: records.map(
      ({ id, seq, kind, position, body }) => `${id} ${seq} ${kind} ${position} ${Buffer.from(body)}`,
    ),
    wakes: await journal.wakes(1e9, 10),
  }
}

/** Opens the log alone, as after a restore. */
function withoutIndex({ disk }: JournalPlace) {
  return Object.assign(new JournalPlace(), { disk }).open()
}

test.each(['this release', '0.2.0'])(
  'the segment before one that %s compacted is readable',
  async (release) => {
    const { place, journal } = await filled(1)
    const before = await contents(journal)
    await journal.compact({})
    await journal.close()
    for (const path of release === '0.2.0' ? place.segments : []) {
      const header = decodeSegmentHeader(Buffer.from(place.disk.contents(path)))!
      const file = await place.disk.open(path, 'write')
      if (header.endPosition > 0) await file.write(encodeSegmentHeader({ ...header, previousBytes: 0 }), 0)
      await file.close()
    }
    const next = await withoutIndex(place)
    expect(await contents(next)).toEqual(before)
    await next.close()
  },
)

test.each(Array.from({ length: 40 }, (_, seed) => seed))(
  'repairs generated damage, seed %i',
  async (seed) => {
    const { place, journal, random } = await filled(seed)
    if (seed % 2 === 0) await journal.compact({})
    const before = await contents(journal)
    const file = place.segments[random.integer(place.segments.length)]!
    if (seed % 3 === 0) await place.disk.remove(file)
    else place.disk.flip(file, random.integer(place.disk.contents(file).length * 8))
    await journal.scrubbing.check()
    expect((await journal.verify({})).findings).toContainEqual(
      expect.objectContaining({ file: file.slice(-20) }),
    )
    expect(await journal.scrubbing.repair()).toEqual({ repaired: [file.slice(-20)], actors: [] })
    expect((await journal.verify({})).findings).toEqual([])
    await journal.close()
    const next = await withoutIndex(place)
    expect(await contents(next)).toEqual(before)
    expect((await next.verify({})).damaged).toBe(0)
    await next.close()
  },
)

test('an erasure repairs the file that it has to rewrite', async () => {
  const { place, journal } = await filled(1)
  place.rotRecord('record 3.')
  await journal.purge()
  expect((await journal.verify({})).findings).toEqual([])
  await journal.close()
})

test('without a good copy, names the actor and keeps the file until the loss is accepted', async () => {
  const { place, journal } = await filled(1)
  await journal.close()
  place.rotRecord('record 3.')
  const next = await withoutIndex(place)
  expect(await next.scrubbing.repair()).toEqual({ repaired: [], actors: ['events'] })
  await next.acceptLoss()
  expect((await next.scrubbing.repair()).repaired).toHaveLength(1)
  await next.close()
})
