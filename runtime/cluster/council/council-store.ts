// Durable storage for a voter's term, vote and log.
import { writeAll } from '../../contracts/disk-writes.ts'
import { Fault } from '../../faults/fault.ts'
import { diskErrorKindOf } from '../../contracts/disk-fault.ts'
import { damaged } from './council-faults.ts'
import {
  decodeStored,
  encodeStored,
  encodeWrites,
  frame,
  frameHeadBytes,
  framePayload,
  hasFrameAfter,
  replayWrites,
} from './log-frame.ts'
import { countersPerIncarnation } from './proposer.ts'
import type { CouncilStorage } from './council.ts'
import type { DiskFile } from '../../contracts/disk.ts'
import type { Stored } from './log-frame.ts'
import type { Write } from '../raft/outbox.ts'
import { createEndMark, readEndMark, writeEndMark } from './end-mark.ts'
import { ignoreMissing, readBytes } from '../../contracts/disk-reads.ts'

const temporaryName = 'council.new'
const namePattern = /^council-(\d{1,15})\.log$/

function fileName(generation: number): string {
  return `council-${generation}.log`
}

/**
 * Only the newest generation file is live. Its first frame holds the full state, so older generations can be
 * deleted. Each later frame is one sync; no write starts before the previous sync succeeds, so only the last frame
 * can be torn.
 * Rule 37: the first failed write or sync disables the store, unless the disk was only full.
 */
export class CouncilStore {
  readonly #storage: CouncilStorage
  readonly #self: number
  readonly #incarnation: number
  #generation: number
  #file: DiskFile | undefined
  #endMark: DiskFile | undefined
  #offset = 0
  #broken: Error | undefined
  /** Whether a sync or rename is unfinished. If one fails, the contents of the disk are unknown. */
  #isUnsure = false

  private constructor(storage: CouncilStorage, self: number, lives: number, generation: number) {
    this.#storage = storage
    this.#self = self
    this.#incarnation = lives
    this.#generation = generation
  }

  /**
   * Loads the state into a new generation, so that no write ever follows a torn frame.
   * @param founded the initial state if the folder is empty
   */
  static async open(
    storage: CouncilStorage,
    self: number,
    founded: Pick<Stored, 'term' | 'vote' | 'entries'>,
  ): Promise<{ readonly store: CouncilStore; readonly stored: Stored }> {
    const { disk, folder } = storage
    await disk.makeFolder(folder)
    const names = await disk.names(folder)
    const generations = names.flatMap((name) => generationOf(name)).toSorted((a, b) => b - a)
    const last = generations[0] ?? 0
    const nothing: Stored = { self, lives: 0, snapshot: undefined, base: { index: 0, term: 0 }, ...founded }
    const found = last === 0 ? nothing : await readGeneration(storage, last, self)
    const stored = { ...found, lives: lastIncarnation(found) + 1 }
    const store = new CouncilStore(storage, self, stored.lives, last)
    if (storage.marksEnd === true) store.#endMark = await createEndMark(storage)
    try {
      await store.#startGeneration(stored)
    } catch (error) {
      await store.#endMark?.close()
      throw error
    }
    for (const generation of generations) await disk.remove(`${folder}/${fileName(generation)}`)
    return { store, stored }
  }

  /**
   * Persists writes with one sync. Calls must not overlap.
   * @throws {Fault} `disk-failed`, also on every call after a failure. If `isBroken` is still false, the disk was full
   * and the same writes may be tried again.
   */
  async write(writes: readonly Write[]): Promise<void> {
    if (this.#broken !== undefined) throw this.#broken
    try {
      await this.#write(writes)
    } catch (error) {
      const fault = Fault.wrap(error, 'disk-failed', 'Cannot write the log of the council')
      if (this.#isUnsure || diskErrorKindOf(error) !== 'full') this.#broken = fault
      throw fault
    }
  }

  get isBroken(): boolean {
    return this.#broken !== undefined
  }

  async #write(writes: readonly Write[]): Promise<void> {
    const last = writes.findLastIndex(({ kind }) => kind === 'generation')
    const whole = writes[last]
    if (whole?.kind === 'generation') {
      const before = this.#generation
      await this.#startGeneration({ self: this.#self, lives: this.#incarnation, ...whole })
      await this.#storage.disk.remove(`${this.#storage.folder}/${fileName(before)}`)
    }
    const rest = writes.slice(last + 1)
    if (rest.length > 0) await this.#append(encodeWrites(rest))
  }

  async #append(payload: Uint8Array): Promise<void> {
    const file = this.#file
    if (file === undefined)
      throw new Fault('disk-failed', 'Cannot write the log of the council: it is closed', {
        hint: 'Start the council again.',
      })
    const bytes = frame(payload, { generation: this.#generation, offset: this.#offset })
    await writeAll(file, bytes, this.#offset)
    this.#isUnsure = true
    await file.sync()
    this.#isUnsure = false
    this.#offset += bytes.length
    if (this.#endMark !== undefined) await writeEndMark(this.#endMark, this.#generation, this.#offset)
  }

  /** Writes to a temporary file and renames it, so a generation file is always complete. */
  async #startGeneration(stored: Stored): Promise<void> {
    const { disk, folder } = this.#storage
    const generation = this.#generation + 1
    if ((await disk.names(folder)).includes(temporaryName)) await disk.remove(`${folder}/${temporaryName}`)
    const file = await disk.open(`${folder}/${temporaryName}`, 'create')
    const bytes = frame(encodeStored(stored), { generation, offset: 0 })
    try {
      await writeAll(file, bytes, 0)
      await file.sync()
      this.#isUnsure = true
      await disk.rename(`${folder}/${temporaryName}`, `${folder}/${fileName(generation)}`)
      await disk.syncFolder(folder)
      this.#isUnsure = false
    } catch (error) {
      await file.close()
      throw error
    }
    await this.#file?.close()
    this.#file = file
    this.#generation = generation
    this.#offset = bytes.length
  }

  async close(): Promise<void> {
    await this.#file?.close()
    this.#file = undefined
    if (this.#endMark !== undefined) await this.#endMark.close()
    this.#endMark = undefined
  }
}

/**
 * Reads the stored state without changing the folder; undefined if there is none.
 * @throws {Fault} `council-damaged` `disk-failed`
 */
export async function readCouncil(
  storage: CouncilStorage,
  self: number | undefined,
): Promise<Stored | undefined> {
  const names = (await storage.disk.names(storage.folder).catch(ignoreMissing)) ?? []
  const last = Math.max(0, ...names.flatMap((name) => generationOf(name)))
  return last === 0 ? undefined : await readGeneration(storage, last, self)
}

/** After a restore, the log has entries of later incarnations than the stored count. */
function lastIncarnation({ self, lives, entries }: Stored): number {
  const counter = entries.findLast(({ member }) => member === self)?.counter ?? 0
  return Math.max(lives, Math.floor(counter / countersPerIncarnation))
}

function generationOf(name: string): number[] {
  const digits = namePattern.exec(name)?.[1]
  return digits === undefined ? [] : [Number(digits)]
}

async function readGeneration(
  storage: CouncilStorage,
  generation: number,
  self: number | undefined,
): Promise<Stored> {
  const name = fileName(generation)
  const syncedBytes = storage.marksEnd === true ? await readEndMark(storage, generation) : 0
  const { buffer, byteOffset, length } = await readBytes(storage.disk, `${storage.folder}/${name}`)
  return readStored(new Uint8Array(buffer, byteOffset, length), generation, self, syncedBytes)
}

function readStored(
  bytes: Uint8Array,
  generation: number,
  self: number | undefined,
  syncedBytes: number,
): Stored {
  const name = fileName(generation)
  const first = framePayload(bytes, { generation, offset: 0 })
  const stored = first === undefined ? undefined : decodeStored(first)
  if (first === undefined || stored === undefined) throw damaged(name, 'has a corrupt first frame')
  if (self !== undefined && stored.self !== self)
    throw damaged(name, `belongs to member ${stored.self}, not to ${self}`)
  const replay = { ...stored, entries: [...stored.entries] }
  let offset = frameHeadBytes + first.length
  while (offset < bytes.length) {
    const payload = framePayload(bytes, { generation, offset })
    // A torn last frame was never acknowledged. A bad frame followed by a valid one is corruption.
    if (payload === undefined && !hasFrameAfter(bytes, { generation, offset })) break
    if (payload === undefined || !replayWrites(replay, payload))
      throw damaged(name, `is corrupt at byte ${offset}`)
    offset += frameHeadBytes + payload.length
  }
  if (offset < syncedBytes) throw damaged(name, `ends at byte ${offset}, but ${syncedBytes} were synced`)
  return replay
}
