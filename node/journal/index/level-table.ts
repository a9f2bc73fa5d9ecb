// Implements `Table` with LevelDB.
import { checkLevelLogs } from './level-log.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import type { ClassicLevel } from 'classic-level'
import type { Table, TableChange, TableEntry, TableRange } from './table.ts'

/** Bytes that LevelDB gathers in memory before it writes a file of its own. */
const writeBufferBytes = 8_388_608
/** Bytes of decompressed blocks that LevelDB keeps. The operating system caches the files as well. */
const cacheBytes = 8_388_608
/** Entries of a range that are read at once, and bytes after which no further one is. */
const chunkEntriesMax = 1_000
const chunkBytes = 262_144
/** Changes that are taken into a batch between two turns of the event loop. */
const changesInTurnMax = 512

type Level = ClassicLevel<Uint8Array, Uint8Array>

/**
 * Opens a table, or makes one in a folder that is there. LevelDB is loaded here, so that a node without a journal goes without it.
 * @param turn lets the event loop have its turn, between parts of a large batch
 * @param memoryShare scales the write buffer and the cache
 * @throws {Fault} `index-damaged` · `index-failed` also when another process has it
 */
export async function openLevelTable(
  folder: string,
  turn: () => Promise<void> = () => Promise.resolve(),
  memoryShare: number = 1,
): Promise<LevelTable> {
  await checkLevelLogs(new SystemDurableDisk(), folder)
  const { ClassicLevel: Level } = await import('classic-level')
  const level: Level = new Level(folder, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    writeBufferSize: writeBufferBytes * memoryShare,
    cacheSize: cacheBytes * memoryShare,
  })
  await orFault(folder, () => level.open())
  return new LevelTable(level, turn)
}

export class LevelTable implements Table {
  readonly #level: Level
  readonly #turn: () => Promise<void>

  constructor(level: Level, turn: () => Promise<void>) {
    this.#level = level
    this.#turn = turn
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#run(() => this.#level.get(key))
  }

  getMany(keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    if (keys.length === 0) return Promise.resolve([])
    return this.#run(() => this.#level.getMany([...keys]))
  }

  async *range(range: TableRange): AsyncGenerator<readonly TableEntry[]> {
    const iterator = this.#level.iterator({ ...given(range), highWaterMarkBytes: chunkBytes })
    try {
      for (;;) {
        const entries = await this.#run(() => iterator.nextv(chunkEntriesMax))
        if (entries.length === 0) return
        yield entries
      }
    } finally {
      await iterator.close()
    }
  }

  write(changes: readonly TableChange[], options: { readonly sync?: boolean } = {}): Promise<void> {
    if (changes.length === 0) return Promise.resolve()
    return this.#run(async () => {
      const batch = this.#level.batch()
      for (const [place, [key, value]] of changes.entries()) {
        if (place % changesInTurnMax === changesInTurnMax - 1) await this.#turn()
        if (value === undefined) batch.del(key)
        else batch.put(key, value)
      }
      await batch.write(options)
    })
  }

  clear(range: TableRange): Promise<void> {
    return this.#run(() => this.#level.clear(given(range)))
  }

  compact(): Promise<void> {
    const [first, last] = [Uint8Array.of(), Uint8Array.of(255, 255)]
    return this.#run(async () => {
      await this.#level.compactRange(first, last)
      // LevelDB rewrites a file of its deepest level only if a newer one overlaps it. These deletions overlap all.
      await this.#level.batch().del(first).del(last).write()
      await this.#level.compactRange(first, last)
    })
  }

  close(): Promise<void> {
    return this.#run(() => this.#level.close())
  }

  #run<T>(task: () => Promise<T>): Promise<T> {
    return orFault(this.#level.location, task)
  }
}

/** Omits undefined options, which LevelDB would treat as bounds. */
function given(range: TableRange): { [K in keyof TableRange]?: NonNullable<TableRange[K]> } {
  return Object.fromEntries(Object.entries(range).filter(([, value]) => value !== undefined))
}

async function orFault<T>(folder: string, task: () => Promise<T>): Promise<T> {
  try {
    return await task()
  } catch (error) {
    throw asFault(folder, error)
  }
}

/** An open error carries the real error as its cause. */
function asFault(folder: string, error: unknown): Fault {
  const first = codeAndText(error)
  const [code, text] =
    first[0] === 'LEVEL_DATABASE_NOT_OPEN' && error instanceof Error ? codeAndText(error.cause) : first
  // LevelDB reports a missing file as an I/O error, a missing CURRENT as "does not exist", and a truncated file as an
  // invalid argument. The folder's name may contain any of these words.
  const reason = text.replaceAll(folder, '')
  const isDamaged =
    code === 'LEVEL_CORRUPTION' ||
    /corrupt|no such file|does not exist|missing file|\.ldb: invalid argument/i.test(reason)
  if (isDamaged && code !== 'LEVEL_LOCKED') {
    return new Fault('index-damaged', `Cannot read the index in "${folder}": ${text}`, {
      hint: 'Reopen the journal to rebuild the index from the log.',
      details: { folder },
      cause: error,
    })
  }
  return new Fault('index-failed', `Cannot use the index in "${folder}": ${text}`, {
    hint: 'Check the disk and whether another process uses the folder, then reopen the journal.',
    details: { folder },
    cause: error,
  })
}

function codeAndText(error: unknown): readonly [code: string, text: string] {
  if (!(error instanceof Error)) return ['', String(error)]
  return ['code' in error ? String(error.code) : '', error.message]
}
