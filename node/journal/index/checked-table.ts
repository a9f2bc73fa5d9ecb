// A table whose every read is compared with a second database, which has the same keys and the checksums of their values.
//
// LevelDB does not verify its files when it reads them. A flipped bit can hide a key, rename it or expose an older value,
// and its next compaction gives that mistake a valid checksum. The two databases share no file, so they then disagree.
//
// A write takes three steps, and reads wait for all of them:
//
// 1. Sync the new checksums, with a list of their keys.
// 2. Sync the values.
// 3. Delete the list.
//
// After a crash or a failure in between, the listed keys get the checksums of whatever values they have.
import { crc32 } from 'node:zlib'
import { openLevelTable } from './level-table.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import { modifiedMs } from '../../platform/system/modified-time.ts'
import { indexDamaged, indexOutdated } from './record-index.ts'
import { checksumBytes } from './checksum.ts'
import { asBuffer } from './keys.ts'
import type { LevelTable } from './level-table.ts'
import type { Table, TableRange, TableEntry, TableChange } from './table.ts'
import type { Fault } from '../../../runtime/faults/fault-class.ts'
import { checkLevelFiles } from './level-blocks.ts'
import { ignoreMissing } from '../../../runtime/contracts/disk-reads.ts'
import type { CheckedFile } from './level-blocks.ts'

/** The second database's own keys sort after those of the index. */
const ownKeys = Uint8Array.of(255)
const pendingKey = Uint8Array.of(255, 0)
/** Present once every key has its checksum. An index of an earlier release gets them in the background. */
const completeKey = Uint8Array.of(255, 1)
const backfillEntries = 2_000
/** A checksum is far smaller than its value. */
const checksumsMemoryShare = 1 / 4

type Turn = () => Promise<void>

interface Databases {
  readonly values: LevelTable
  readonly checksums: LevelTable
}

/** @throws {Fault} `index-damaged` `index-failed` */
export async function openCheckedTable(folder: string, turn: Turn = () => Promise.resolve()): Promise<Table> {
  const mayBeOutdated = await wasOpenedWithoutChecksums(folder)
  const table = new CheckedTable(folder, turn, await openDatabases(folder, turn), mayBeOutdated)
  await table.start().catch(async (error: unknown) => {
    await table.close()
    throw error
  })
  return table
}

/**
 * LevelDB replaces `CURRENT` whenever it opens, and the checksums are opened last. Releases up to 0.6.0 open only the
 * values. Copying a folder can give the same times, so this only explains a mismatch, and causes no rebuild.
 */
async function wasOpenedWithoutChecksums(folder: string): Promise<boolean> {
  const [values, checksums] = await Promise.all(
    [folder, `${folder}/checksums`].map((one) => modifiedMs(`${one}/CURRENT`)),
  )
  return values !== undefined && checksums !== undefined && values > checksums
}

async function openDatabases(folder: string, turn: Turn): Promise<Databases> {
  const values = await openLevelTable(folder, turn)
  try {
    return { values, checksums: await openLevelTable(`${folder}/checksums`, turn, checksumsMemoryShare) }
  } catch (error) {
    await values.close()
    throw error
  }
}

class CheckedTable implements Table {
  readonly #folder: string
  readonly #turn: Turn
  readonly #mutex = new Mutex()
  #mayBeOutdated: boolean
  #databases: Databases
  /** Reads are not checked while `filling`. */
  #phase: 'filling' | 'checking' | 'closed' = 'filling'
  /** Whether the second database may have the list of an unfinished write. */
  #isInterrupted = true

  constructor(folder: string, turn: Turn, databases: Databases, mayBeOutdated: boolean) {
    this.#mayBeOutdated = mayBeOutdated
    this.#folder = folder
    this.#turn = turn
    this.#databases = databases
  }

  async start(): Promise<void> {
    const { checksums } = this.#databases
    if ((await checksums.get(completeKey)) !== undefined) return void (this.#phase = 'checking')
    await checksums.clear({})
    const after = await this.#fillPage(undefined)
    // After a failure the index works unchecked, as it did before. The next start tries again.
    this.#fillRest(after).catch(() => undefined)
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return (await this.getMany([key]))[0]
  }

  getMany(keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    return this.#exclusively(async ({ values, checksums }) => {
      if (this.#phase !== 'checking') return await values.getMany(keys)
      const [found, sums] = await Promise.all([values.getMany(keys), checksums.getMany(keys)])
      if (!found.every((value, place) => matches(value, sums[place]))) throw this.#mismatch()
      return found
    })
  }

  async *range(range: TableRange): AsyncGenerator<readonly TableEntry[]> {
    // The first chunk pins both databases, so no write may come between them.
    const [chunks, first] = await this.#exclusively(async (databases) => {
      const all =
        this.#phase === 'checking' ? this.#checkedRange(databases, range) : databases.values.range(range)
      return [all, await all.next()] as const
    })
    try {
      if (first.done !== true) yield first.value
      yield* chunks
    } finally {
      await chunks.return(undefined)
    }
  }

  write(changes: readonly TableChange[]): Promise<void> {
    if (changes.length === 0) return Promise.resolve()
    return this.#exclusively(async ({ values, checksums }) => {
      this.#isInterrupted = true
      await checksums.write([...changes.map(withChecksum), [pendingKey, listOfKeys(changes)]], { sync: true })
      await values.write(changes, { sync: true })
      await checksums.write([[pendingKey, undefined]])
      this.#isInterrupted = false
    })
  }

  /** A crash in between makes the databases disagree, which costs a rebuild. */
  clear(range: TableRange): Promise<void> {
    return this.#exclusively(async ({ values, checksums }) => {
      await values.clear(range)
      await checksums.clear(withoutOwnKeys(range))
    })
  }

  async compact(): Promise<void> {
    await this.#databases.values.compact()
    await this.#databases.checksums.compact()
  }

  async *checkFiles(): AsyncGenerator<CheckedFile> {
    for (const folder of [this.#folder, `${this.#folder}/checksums`])
      yield* checkLevelFiles(new SystemDurableDisk(), folder)
  }

  reset(): Promise<void> {
    return this.#mutex.run(async () => {
      await this.#closeDatabases()
      await new SystemDurableDisk().remove(this.#folder).catch(ignoreMissing)
      this.#databases = await openDatabases(this.#folder, this.#turn)
      await this.#complete()
    })
  }

  close(): Promise<void> {
    return this.#mutex.run(() => this.#closeDatabases())
  }

  async #closeDatabases(): Promise<void> {
    this.#phase = 'closed'
    await Promise.all([this.#databases.values.close(), this.#databases.checksums.close()])
  }

  #exclusively<T>(task: (databases: Databases) => Promise<T>): Promise<T> {
    return this.#mutex.run(async () => {
      if (this.#isInterrupted) await this.#settleInterrupted(this.#databases)
      return await task(this.#databases)
    })
  }

  async #settleInterrupted({ values, checksums }: Databases): Promise<void> {
    const list = await checksums.get(pendingKey)
    if (list !== undefined) {
      const keys = keysInList(list)
      const found = await values.getMany(keys)
      await checksums.write([
        ...keys.map((key, place) => withChecksum([key, found[place]])),
        [pendingKey, undefined],
      ])
    }
    this.#isInterrupted = false
  }

  async *#checkedRange(
    { values, checksums }: Databases,
    range: TableRange,
  ): AsyncGenerator<readonly TableEntry[]> {
    const sums = checksums.range(withoutOwnKeys(range))
    const expected: TableEntry[] = []
    try {
      for await (const entries of values.range(range)) {
        while (expected.length < entries.length) {
          const more = await sums.next()
          if (more.done === true) throw this.#mismatch()
          expected.push(...more.value)
        }
        const own = expected.splice(0, entries.length)
        const isRight = ([key, value]: TableEntry, place: number): boolean =>
          Buffer.compare(key, own[place]?.[0] ?? ownKeys) === 0 && matches(value, own[place]?.[1])
        if (!entries.every(isRight)) throw this.#mismatch()
        yield entries
      }
      if (expected.length > 0 || (await sums.next()).done !== true) throw this.#mismatch()
    } finally {
      await sums.return(undefined)
    }
  }

  async #fillRest(after: Uint8Array | undefined): Promise<void> {
    while (this.#phase === 'filling') after = await this.#fillPage(after)
  }

  /** @returns the page's last key */
  #fillPage(after: Uint8Array | undefined): Promise<Uint8Array | undefined> {
    return this.#exclusively(async ({ values, checksums }) => {
      if (this.#phase !== 'filling') return undefined
      const sums: TableChange[] = []
      for await (const entries of values.range({ gt: after, limit: backfillEntries }))
        sums.push(...entries.map(withChecksum))
      await checksums.write(sums)
      if (sums.length < backfillEntries) await this.#complete()
      return sums.at(-1)?.[0]
    })
  }

  async #complete(): Promise<void> {
    await this.#databases.checksums.write([[completeKey, Uint8Array.of(1)]])
    this.#phase = 'checking'
    this.#mayBeOutdated = false
  }

  #mismatch(): Fault {
    if (this.#mayBeOutdated) return indexOutdated(this.#folder)
    return indexDamaged(`Cannot read the index in "${this.#folder}": its entries differ from their checksums`)
  }
}

function withChecksum([key, value]: TableChange): TableChange {
  if (value === undefined) return [key, undefined]
  const sum = Buffer.allocUnsafe(checksumBytes)
  sum.writeUInt32BE(crc32(value))
  return [key, sum]
}

function matches(value: Uint8Array | undefined, sum: Uint8Array | undefined): boolean {
  if (value === undefined || sum === undefined) return value === sum
  return sum.length === checksumBytes && asBuffer(sum).readUInt32BE() === crc32(value)
}

function withoutOwnKeys(range: TableRange): TableRange {
  return (range.lt ?? range.lte) === undefined ? { ...range, lt: ownKeys } : range
}

/** Each key follows its length in two bytes. */
function listOfKeys(changes: readonly TableChange[]): Uint8Array {
  const list = Buffer.allocUnsafe(changes.reduce((sum, [key]) => sum + 2 + key.length, 0))
  let at = 0
  for (const [key] of changes) {
    list.set(key, list.writeUInt16BE(key.length, at))
    at += 2 + key.length
  }
  return list
}

function keysInList(bytes: Uint8Array): Uint8Array[] {
  const list = asBuffer(bytes)
  const keys: Uint8Array[] = []
  for (let at = 0; at + 2 <= list.length; at += 2 + list.readUInt16BE(at))
    keys.push(list.subarray(at + 2, at + 2 + list.readUInt16BE(at)))
  return keys
}
