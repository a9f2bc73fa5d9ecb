// Tests the scheduling and cancellation of background compaction.
import { expect, test } from 'vitest'
import { isWorthCompacting } from '../../../../node/journal/maintenance/compaction-scheduler.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { AlarmQueue } from '../../../../scenarios/testing/alarm-queue.ts'
import { Writer } from '../../../contracts/journal-writer.ts'
import { JournalPlace, recovered } from '../journal-environment.ts'
import type { DiskJournal } from '../../../../node/journal/disk-journal.ts'
import type { Alarm } from '../../../../runtime/contracts/clock.ts'
import type { InjectedDiskFault, DiskOperation } from '../../../../scenarios/testing/disk/fault-injector.ts'

const body = Buffer.alloc(2_000)

/** An environment with a compaction threshold of a few segments. */
function smallPlace(): JournalPlace {
  const place = new JournalPlace()
  place.segmentBytes = 16_000
  place.compactBytes = 32_000
  place.checkpointBytes = 8_000
  return place
}

/** Simulated time on the real event loop. `ManualClock` would finish a compaction between two writes. */
class SteppedClock extends SystemClock {
  readonly #alarms = new AlarmQueue()
  #nowMs = 0

  override now(): number {
    return this.#nowMs
  }

  override alarm(atMs: number, run: () => void): Alarm {
    return this.#alarms.add(atMs, run)
  }

  step(ms: number): void {
    this.#nowMs += ms
    while (this.#alarms.nextMs <= this.#nowMs) this.#alarms.shift()?.()
  }
}

/** Each record makes the one before it superfluous, until something happens on the disk. */
async function writeUntil(
  place: JournalPlace,
  journal: DiskJournal,
  isIt: (operation: DiskOperation) => boolean,
  then: () => InjectedDiskFault | undefined = () => undefined,
): Promise<Writer> {
  let has = false
  place.disk.hook = (operation) => {
    if (has || !isIt(operation)) return undefined
    has = true
    return then()
  }
  const ada = await Writer.open(journal, 'ada')
  for (let count = 0; !has && count < 1_000; count++)
    await ada.commit({ kind: 'whole', keepFrom: ada.seq + 1, body })
  expect(has).toBe(true)
  return ada
}

const isRename = ({ op }: DiskOperation): boolean => op === 'rename'

test('compacts a mostly droppable log automatically and counts the run', async () => {
  const place = smallPlace()
  const journal = await place.open()
  const ada = await writeUntil(place, journal, isRename)
  // Waits for the one that runs.
  await journal.compact({ signal: new AbortController().signal })
  const { compactions, droppableBytes, logBytes } = journal.sizes()
  expect(compactions).toMatchObject({ isRunning: false, runs: 2, failed: 0 })
  expect(compactions?.bytesFreed).toBeGreaterThan(32_000)
  expect(droppableBytes).toBeLessThanOrEqual(logBytes)
  expect(logBytes).toBeLessThan(60_000)
  expect((await journal.verify({})).findings).toEqual([])
  const { seq } = ada
  await journal.close()
  const next = await place.open()
  const [record] = await next.read('ada', 1, 10)
  expect(record).toMatchObject({ seq, kind: 'whole' })
  await next.close()
})

test('a log does not grow without end while it is written', async () => {
  // The peak depends on how many writes fit into a compaction's pauses, so their rate is fixed.
  const writesPerMs = 50
  const clock = new SteppedClock()
  const place = smallPlace()
  place.clock = clock
  const journal = await place.open()
  const ada = await Writer.open(journal, 'ada')
  let most = 0
  for (let count = 0; count < 15_000; count++) {
    await ada.commit({ kind: 'whole', keepFrom: ada.seq + 1, body })
    most = Math.max(most, journal.sizes().logBytes)
    clock.step(1 / writesPerMs)
  }
  expect(journal.sizes().compactions?.runs).toBeGreaterThan(3)
  expect(most).toBeLessThan(1_000_000)
  await journal.close()
})

test('a log whose records are needed is left alone', async () => {
  const place = smallPlace()
  const journal = await place.open()
  const ada = await Writer.open(journal, 'ada')
  for (let count = 0; count < 60; count++) {
    await ada.commits(1, { body })
    if (count % 10 === 9) await ada.snapshot({ body: 'all' })
  }
  await journal.verify({})
  const { droppableBytes, compactions } = journal.sizes()
  expect(droppableBytes).toBeLessThan(1_000)
  expect(compactions).toEqual({ isRunning: false, runs: 0, failed: 0, bytesFreed: 0 })
  await journal.close()
})

test('droppable bytes survive reopening and an index rebuild', async () => {
  const place = smallPlace()
  place.compactBytes = undefined
  let journal = await place.open()
  const ada = await Writer.open(journal, 'ada')
  const bob = await Writer.open(journal, 'bob')
  for (let round = 0; round < 10; round++) {
    await ada.commits(10)
    await ada.snapshot({ body, keepFrom: ada.seq - 9 })
    await bob.commit({ body })
  }
  await bob.commit({ kind: 'end' })
  await journal.verify({})
  const { droppableBytes = 0, logBytes } = journal.sizes()
  await journal.close()
  journal = await place.open()
  expect(journal.sizes().droppableBytes).toBe(droppableBytes)
  await journal.close()
  place.tables.remove('j/index')
  journal = await place.open()
  await journal.verify({})
  const anew = journal.sizes().droppableBytes ?? 0
  expect(anew / droppableBytes).toBeGreaterThan(0.9)
  expect(anew / droppableBytes).toBeLessThan(1.1)
  await journal.compact({})
  const after = journal.sizes()
  expect(logBytes - after.logBytes).toBeGreaterThan(droppableBytes * 0.5)
  expect(logBytes - after.logBytes).toBeLessThan(droppableBytes * 1.2)
  expect(after.droppableBytes).toBeLessThanOrEqual(16_000)
  await journal.close()
})

test('close cancels compaction and leaves no temporary files', async () => {
  const place = smallPlace()
  const journal = await place.open()
  const begun = ({ op, path }: DiskOperation): boolean => op === 'open' && path.endsWith('.new')
  await writeUntil(place, journal, begun)
  await journal.close()
  expect(place.disk.files().filter((file) => file.endsWith('.new'))).toEqual([])
  const next = await place.open()
  expect(next.findings).toEqual([])
  expect(await recovered(next, 'ada')).toHaveLength(1)
  await next.close()
})

test('a failed compaction is reported, loses nothing and backs off', async () => {
  const place = smallPlace()
  const journal = await place.open()
  const ada = await writeUntil(place, journal, isRename, () => ({ fail: 'other' }))
  for (let count = 0; count < 30; count++)
    expect(await ada.commit({ kind: 'whole', keepFrom: ada.seq + 1, body })).toBeUndefined()
  expect(journal.sizes().compactions).toMatchObject({ runs: 0, failed: 1, isRunning: false })
  expect(journal.findings).toMatchObject([{ kind: 'compaction', isDamage: false }])
  expect(await journal.verify({})).toMatchObject({ findings: journal.findings, damaged: 0 })
  expect(await journal.compact({})).toMatchObject({ segmentsAfter: 2 })
  await journal.close()
})

test('serializes concurrent requests and rejects a cancelled one', async () => {
  const place = smallPlace()
  place.compactBytes = undefined
  const journal = await place.open()
  const ada = await Writer.open(journal, 'ada')
  for (let count = 0; count < 40; count++) await ada.commit({ kind: 'whole', keepFrom: ada.seq + 1, body })
  const controller = new AbortController()
  const first = journal.compact({})
  const second = journal.compact({})
  const third = journal.compact({ signal: controller.signal })
  controller.abort()
  await expect(third).rejects.toMatchObject({ code: 'command-cancelled' })
  expect((await first).recordsDropped).toBeGreaterThan(20)
  expect((await second).recordsDropped).toBe(0)
  await journal.close()
})

test.each([
  [{ droppableBytes: 100, logBytes: 150 }, true],
  [{ droppableBytes: 100, logBytes: 200 }, false],
  [{ droppableBytes: 49, logBytes: 60 }, false],
])('whether %o is worth a compaction of 50 bytes at least: %s', (log, isWorth) => {
  expect(isWorthCompacting(log, 50)).toBe(isWorth)
})
