// Tests of the disk journal: the contract over a disk in memory and over a real one with LevelDB.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { SystemDurableDisk } from '../../../node/platform/system/system-durable-disk.ts'
import { openJournal } from '../../../node/journal/open-journal.ts'
import { openLevelTable } from '../../../node/journal/index/level-table.ts'
import { CrashDisk } from '../../../scenarios/testing/disk/crash-disk.ts'
import { MemoryTables } from '../../../scenarios/testing/disk/memory-table.ts'
import { testJournal, testMainJournal } from '../../contracts/journal.ts'
import type { OpenJournalOptions } from '../../../node/journal/open-journal.ts'
import type { DiskJournal } from '../../../node/journal/disk-journal.ts'
import type { OpenJournal } from '../../contracts/journal-fixture.ts'

const identity = { cluster: 'c1', node: 'amsterdam' }
const clock = new SystemClock()
const small = { checkpointBytes: 1, segmentBytes: 200 }

testJournal('on a disk in memory', () => inMemory())
testMainJournal('on a disk in memory', () => inMemory())
testJournal('on a disk in memory, indexed at once', () => inMemory({ checkpointBytes: 1 }), { runs: 300 })
testJournal('on a disk in memory, compacted all the time', () => inMemory(small, compacting), { runs: 300 })
testJournal('on a real disk with LevelDB', onDisk, { runs: 10 })
testMainJournal('on a real disk with LevelDB', onDisk)

/** Compacts on open and after each append, unless already compacting. */
async function compacting(journal: DiskJournal): Promise<DiskJournal> {
  await journal.compact({})
  const append = journal.append.bind(journal)
  journal.append = (one, done) =>
    append(one, (fault) => {
      const isRunning = journal.sizes().compactions?.isRunning === true
      // Closing the journal cancels it.
      if (!isRunning) journal.compact({}).catch(() => {})
      done(fault)
    })
  return journal
}

async function inMemory(
  options: Partial<OpenJournalOptions> = {},
  changed: (journal: DiskJournal) => Promise<DiskJournal> = (journal) => Promise.resolve(journal),
): Promise<OpenJournal> {
  const disk = new CrashDisk()
  const tables = new MemoryTables()
  const table = tables.open.bind(tables)
  return opened(async () =>
    changed(await openJournal({ disk, table, folder: 'j', identity, clock, ...options })),
  )
}

async function onDisk(): Promise<OpenJournal> {
  const folder = await mkdtemp(join(tmpdir(), 'journal-'))
  const disk = new SystemDurableDisk()
  const open = await opened(() => openJournal({ disk, table: openLevelTable, folder, identity, clock }))
  return {
    ...open,
    end: async () => {
      await open.end()
      await rm(folder, { recursive: true })
    },
  }
}

async function opened(open: () => Promise<DiskJournal>): Promise<OpenJournal> {
  let journal = await open()
  return {
    journal,
    reopen: async () => (journal = await open()),
    end: () => journal.close(),
  }
}
