// Tests snapshot retention in the index, after compaction and after an index rebuild.
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { CrashDisk } from '../../../scenarios/testing/disk/crash-disk.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { drain, told, Writer } from '../../contracts/journal-writer.ts'
import { JournalPlace, recovered } from './journal-environment.ts'
import type { DiskJournal } from '../../../node/journal/disk-journal.ts'

const segmentBytes = 1_200

function newPlace(): JournalPlace {
  const place = new JournalPlace()
  place.segmentBytes = segmentBytes
  return place
}

/** So many rounds of two commits and a snapshot. */
async function rounds(writer: Writer, count: number): Promise<void> {
  for (let round = 0; round < count; round++) {
    await writer.commits(2)
    await writer.snapshot({ body: `all ${writer.seq}` })
  }
}

/** Fills the last segment, so that those before it are closed. */
async function pad(journal: DiskJournal): Promise<void> {
  const writer = await Writer.open(journal, 'pad')
  for (let count = 0; count < 3; count++) await writer.commit({ body: Buffer.alloc(segmentBytes / 2) })
}

const snapshots = (records: readonly { readonly kind: string; readonly seq: number }[]): number[] =>
  records.filter(({ kind }) => kind === 'snapshot').map(({ seq }) => seq)

/** The readable state of all actors. */
async function known(journal: DiskJournal): Promise<unknown> {
  const heads = await journal.heads(undefined, 100)
  const read: string[] = []
  for (const { id } of heads) {
    for (const { kind, seq, body } of await journal.read(id, 0, 1_000))
      read.push(`${id} ${kind} ${seq} ${Buffer.from(body)}`)
  }
  return { heads, read, wakes: await journal.wakes(1_000_000, 100) }
}

/** The epochs of claims without records die with the index. */
async function anew(place: JournalPlace, journal: DiskJournal): Promise<DiskJournal> {
  await journal.close()
  place.tables.remove('j/index')
  return place.open()
}

describe('snapshot retention', () => {
  test.each([1, undefined])(
    'the index keeps the newest two, with checkpoints from %s bytes on',
    async (bytes) => {
      const place = newPlace()
      place.checkpointBytes = bytes
      const journal = await place.open()
      const ada = await Writer.open(journal, 'ada')
      for (let part = 0; part < 3; part++) {
        await rounds(ada, 2)
        await journal.verify({})
      }
      const records = await journal.read('ada', 1, 100)
      expect(snapshots(records)).toEqual([10, 12])
      expect(records.length).toBe(14)
      expect((await journal.verify({})).findings).toEqual([])
      await journal.close()
    },
  )

  test('compaction keeps the newest two and a rebuilt index matches', async () => {
    const place = newPlace()
    let journal = await place.open()
    const ada = await Writer.open(journal, 'ada')
    await rounds(ada, 8)
    await pad(journal)
    const report = await journal.compact({})
    expect(report.recordsDropped).toBe(6)
    const before = await known(journal)
    const { records } = await drain(journal, { countMax: 100 })
    expect(snapshots(records)).toEqual([14, 16])
    journal = await anew(place, journal)
    await journal.verify({})
    expect(await known(journal)).toEqual(before)
    expect(await recovered(journal, 'ada')).toEqual(['snapshot 16 all 16'])
    expect((await journal.verify({})).findings).toEqual([])
    await journal.close()
  })

  test('keeps a snapshot that carries keepFrom or a wake time', async () => {
    const place = newPlace()
    let journal = await place.open()
    const ada = await Writer.open(journal, 'ada')
    await ada.commits(4, { wakeMs: 5 })
    await ada.snapshot({ body: 'keeps', keepFrom: 4 })
    await rounds(ada, 1)
    await ada.snapshot({ body: 'wakes', wakeMs: Infinity })
    await rounds(ada, 4)
    await pad(journal)
    await journal.compact({})
    const before = await known(journal)
    journal = await anew(place, journal)
    await journal.verify({})
    expect(await known(journal)).toEqual(before)
    expect(await journal.wakes(100, 10)).toEqual([])
    expect((await journal.heads(undefined, 1))[0]).toMatchObject({ id: 'ada', firstSeq: 4 })
    await journal.close()
  })

  test('a new incarnation does not inherit the previous wake time', async () => {
    const place = newPlace()
    let journal = await place.open()
    const ada = await Writer.open(journal, 'ada')
    await ada.commit({ wakeMs: 5 })
    await ada.commit({ kind: 'end', body: '' })
    await ada.commit()
    await ada.snapshot({ keepFrom: 3 })
    await pad(journal)
    await journal.compact({})
    journal = await anew(place, journal)
    expect(await journal.wakes(100, 10)).toEqual([])
    await journal.close()
  })

  test('the last snapshot of a sequence number wins', async () => {
    const place = newPlace()
    let journal = await place.open()
    const ada = await Writer.open(journal, 'ada')
    await rounds(ada, 2)
    await ada.snapshot({ body: 'better' })
    for (let pass = 0; pass < 2; pass++) {
      expect(await recovered(journal, 'ada')).toEqual(['snapshot 4 better'])
      expect((await journal.verify({})).findings).toEqual([])
      expect(await recovered(journal, 'ada')).toEqual(['snapshot 4 better'])
      journal = await anew(place, journal)
    }
    await rounds(await Writer.open(journal, 'ada'), 2)
    await journal.verify({})
    expect(snapshots(await journal.read('ada', 1, 100))).toEqual([6, 8])
    await journal.close()
  })

  test('drops full-state records only when the owner allows it', async () => {
    const place = newPlace()
    let journal = await place.open()
    const ada = await Writer.open(journal, 'ada')
    const bob = await Writer.open(journal, 'bob')
    for (let seq = 1; seq <= 6; seq++) {
      await ada.commit({ kind: 'whole' })
      await bob.commit({ kind: 'whole', keepFrom: seq })
    }
    await pad(journal)
    await journal.compact({})
    for (let pass = 0; pass < 2; pass++) {
      expect(await journal.read('ada', 1, 100)).toHaveLength(6)
      expect(told(await journal.read('bob', 1, 100))).toEqual(['whole 6'])
      journal = await anew(place, journal)
    }
    await journal.close()
  })
})

describe('a snapshot that is damaged in the index and in the log', () => {
  async function damaged(keepFrom?: number): Promise<JournalPlace> {
    const place = newPlace()
    const journal = await place.open()
    const ada = await Writer.open(journal, 'ada')
    await rounds(ada, 3)
    if (keepFrom !== undefined) await ada.snapshot({ body: 'all 6', keepFrom })
    await ada.commits(2)
    await journal.close()
    await place.rotIndex(3)
    return place
  }

  test('falls back to the previous snapshot', async () => {
    const place = await damaged()
    place.rotRecord('all 6')
    const journal = await place.open()
    const found = await recovered(journal, 'ada')
    expect(found).toEqual(['snapshot 4 all 4', ...[5, 6, 7, 8].map((seq) => `commit ${seq} ada ${seq}`)])
    expect(journal.findings.some(({ text }) => text.includes('does not have its snapshot at 6'))).toBe(true)
    await journal.close()
  })

  test('falls back to all commits if the previous one is damaged too', async () => {
    const place = await damaged()
    for (const text of ['all 2', 'all 4', 'all 6']) place.rotRecord(text)
    const journal = await place.open()
    const found = await recovered(journal, 'ada')
    expect(found).toEqual([1, 2, 3, 4, 5, 6, 7, 8].map((seq) => `commit ${seq} ada ${seq}`))
    await journal.close()
  })

  test('fails recovery if earlier records were dropped', async () => {
    const place = newPlace()
    let journal = await place.open()
    const ada = await Writer.open(journal, 'ada')
    await ada.commits(3)
    await ada.snapshot({ body: 'all 3', keepFrom: 3 })
    await ada.commits(1)
    await pad(journal)
    await journal.compact({})
    await journal.close()
    place.rotRecord('all 3')
    await place.rotIndex(3)
    journal = await place.open()
    const failed = Writer.open(journal, 'ada')
    await expect(failed).rejects.toMatchObject({ code: 'journal-damaged', details: { id: 'ada' } })
    await journal.close()
  })
})

test('records compacted after a stale checkpoint do not account for a hole', async () => {
  const place = newPlace()
  const journal = await place.open()
  const ada = await Writer.open(journal, 'ada')
  const bob = await Writer.open(journal, 'bob')
  await ada.commits(6)
  await ada.snapshot({ keepFrom: 6 })
  await bob.commit()
  await pad(journal)
  await journal.compact({})
  await bob.commit()
  await ada.commit()
  await journal.close()
  place.rotRecord('bob 2')
  place.tables.remove('j/index')
  const next = await place.open()
  await expect(Writer.open(next, 'bob')).rejects.toMatchObject({ code: 'journal-damaged' })
  expect((await recovered(next, 'ada')).at(-1)).toBe('commit 7 ada 7')
  await next.close()
})

interface Step {
  readonly who: number
  readonly does: 'commit' | 'snapshot' | 'whole' | 'end' | 'index' | 'compact' | 'late'
  readonly keepBack: number | undefined
  readonly wakeMs: number | undefined
}

const steps = fc.record({
  who: fc.nat({ max: 1 }),
  does: fc.oneof(
    { weight: 6, arbitrary: fc.constant('commit' as const) },
    { weight: 6, arbitrary: fc.constant('snapshot' as const) },
    { weight: 2, arbitrary: fc.constantFrom('whole' as const, 'index' as const, 'late' as const) },
    { weight: 1, arbitrary: fc.constantFrom('end' as const, 'compact' as const) },
  ),
  keepBack: fc.option(fc.nat({ max: 4 }), { nil: undefined, freq: 2 }),
  wakeMs: fc.option(fc.constantFrom(0, 7, Infinity), { nil: undefined, freq: 2 }),
})

/** A late, older snapshot that clears the wake time must be retained along with the one that sets it. */
const lateSleep: Step[] = [
  { does: 'commit' },
  { does: 'commit' },
  { does: 'commit' },
  { does: 'snapshot', wakeMs: 0 },
  { does: 'late', wakeMs: Infinity },
  { does: 'commit' },
  { does: 'commit' },
  { does: 'commit', keepBack: 0 },
  { does: 'commit' },
  { does: 'commit' },
].map((step) => ({ who: 0, keepBack: undefined, wakeMs: undefined, ...step }) as Step)

test('the compacted log, its index and a rebuilt index agree after random operations', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(steps, { minLength: 5, maxLength: 60 }), async (story) => {
      const place = newPlace()
      let journal = await place.open()
      const writers = [await Writer.open(journal, 'a'), await Writer.open(journal, 'b')]
      for (const step of story) await take(journal, writers[step.who]!, step)
      await pad(journal)
      const found = [await recovered(journal, 'a'), await recovered(journal, 'b')]
      await journal.verify({})
      const before = await known(journal)
      await journal.compact({})
      expect(await known(journal)).toEqual(before)
      expect((await journal.verify({})).findings).toEqual([])
      journal = await anew(place, journal)
      await journal.verify({})
      expect(withoutEpochs(await known(journal))).toEqual(withoutEpochs(before))
      expect((await journal.verify({})).findings).toEqual([])
      expect([await recovered(journal, 'a'), await recovered(journal, 'b')]).toEqual(found)
      await journal.close()
    }),
    { numRuns: 150, examples: [[lateSleep]] },
  )
}, 60_000)

async function take(journal: DiskJournal, writer: Writer, step: Step): Promise<void> {
  const { does, keepBack, wakeMs } = step
  const back = keepBack === undefined ? undefined : Math.max(0, writer.seq - keepBack)
  const more = {
    ...(back === undefined ? {} : { keepFrom: back }),
    ...(wakeMs === undefined ? {} : { wakeMs }),
  }
  if (does === 'index') await journal.verify({})
  else if (does === 'compact') await journal.compact({})
  else if (does === 'commit') await writer.commit(more)
  else if (does === 'whole' || does === 'end') await writer.commit({ ...more, kind: does })
  else {
    const head = (await journal.heads(undefined, 9)).find(({ id }) => id === writer.id)
    const seq = does === 'late' ? writer.seq - 1 : writer.seq
    // A snapshot of deleted records is unspecified.
    if (head === undefined || head.isEnded || seq < Math.max(1, head.firstSeq + 1)) return
    await writer.snapshot({ ...more, seq, body: `snapshot ${seq} ${does}` })
  }
}

function withoutEpochs(all: unknown): unknown {
  return JSON.parse(JSON.stringify(all, (key, value: unknown) => (key === 'epoch' ? 0 : value)))
}

test('a crash at any operation of a compaction loses nothing that is needed, with the index, an older one or none', async () => {
  const random = seededRandom('retention')
  let states = 0
  for (let at = 0; ; at++) {
    const place = newPlace()
    place.disk = new CrashDisk({ clock: new ManualClock() })
    place.checkpointBytes = 2_000
    const journal = await place.open()
    const [ada, bob] = [await Writer.open(journal, 'ada'), await Writer.open(journal, 'bob')]
    for (let round = 0; round < 6; round++) {
      await rounds(ada, 1)
      await bob.commits(1)
      await bob.snapshot({ body: `all ${bob.seq}`, keepFrom: bob.seq })
    }
    await pad(journal)
    const start = place.disk.count()
    const { disk } = place
    const fallen = new Promise<void>((resolve) => {
      disk.hook = ({ index }) => {
        if (index !== start + at) return undefined
        resolve()
        return { crash: true }
      }
    })
    await Promise.race([journal.compact({}).catch(() => {}), fallen])
    const isOver = !disk.isHalted
    for (const state of disk.crashStates({ random: random.fork(String(at)), samples: 6 })) {
      states++
      place.disk = state
      if (states % 3 === 0) place.tables.remove('j/index')
      else place.tables.crash((unsafe) => (states % 3 === 1 ? random.integer(unsafe + 1) : 0))
      const next = await place.open()
      expect(await recovered(next, 'ada')).toEqual(['snapshot 12 all 12'])
      expect(await recovered(next, 'bob')).toEqual(['snapshot 6 all 6'])
      expect((await next.verify({})).findings).toEqual([])
      await next.close()
    }
    if (isOver) break
  }
  expect(states).toBeGreaterThan(50)
}, 60_000)
