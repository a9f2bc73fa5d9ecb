// The objects of a continuous backup. docs/internals/backup.md describes them.
import { promisify } from 'node:util'
import { constants, zstdCompress, zstdDecompress } from 'node:zlib'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { backupDamaged } from '../manifest.ts'
import { ArchiveKeys, headerName } from './archive-keys.ts'
import { lastCutUpTo, timeOfCut } from './timeline.ts'
import type { MissingData } from '../missing-data.ts'
import type { SnapshotFile } from '../file-snapshot.ts'
import type { FolderKind } from '../manifest.ts'
import type { ObjectStore } from './stores/contract.ts'
import type { Timeline } from './timeline.ts'

export { headerName } from './archive-keys.ts'

/** Each chunk of output is a round trip to the thread pool, and the default is 16 KiB. */
const fastest = { chunkSize: 524_288, params: { [constants.ZSTD_c_compressionLevel]: 1 } }

export interface ShippedFile extends SnapshotFile {
  readonly node: string
  readonly kind: FolderKind
  /** `data/CUT-ID/`. Below it, each object `FROM-TO` holds a range of bytes. */
  readonly prefix: string
}

/** A consistent state of all nodes. */
export interface Cut {
  /** The erasures that were complete before it began. */
  readonly erasures: number
  /** Its number; see `Timeline`. */
  readonly atMs: number
  /** The cut before it, or 0, so that a missing one shows. */
  readonly previousMs: number
  readonly files: readonly ShippedFile[]
  readonly identityKey?: string | undefined
  /** The roots that it lacks, because their nodes were down. Absent in a whole cut. */
  readonly missing?: readonly MissingData[]
  /** From which a lost `latest` is rebuilt. Absent in a cut of version 0.3.0. */
  readonly head?: Head
}

/** The process that last wrote `latest`. */
export interface Holder {
  /** For messages. */
  readonly name: string
  /** Random for each start. */
  readonly run: string
  /** Differs between a journal folder and its copies. */
  readonly folder: string
  /** Differs between machines, and after a reboot. */
  readonly boot: string
}

/** The object `latest`. Version 0.3.0 writes none of its optional fields. */
export interface Head extends Timeline {
  readonly erasures: number
  /** New with each write, and stored with the writer's data too. */
  readonly token?: string
  readonly holder?: Holder | undefined
  /** The holder writes again within this time. 0 once it has stopped. */
  readonly leaseMs?: number
  /** While the newest cut lacks roots, the last whole cut, which does not expire. 0 if there was none. */
  readonly wholeMs?: number | undefined
}

export function tokenOf({ token, atMs }: Head): string {
  return token ?? `${atMs}-`
}

export class Archive {
  readonly store: ObjectStore
  readonly keys: ArchiveKeys

  constructor(store: ObjectStore, keys: ArchiveKeys) {
    this.store = store
    this.keys = keys
  }

  /** Writes nothing. @throws {Fault} `backup-damaged` `backup-newer` `passphrase-wrong` */
  static async open(store: ObjectStore, passphrase: string): Promise<Archive> {
    const header = await readHeader(store)
    if (header === undefined) throw backupDamaged(store.location, `${headerName} is missing`)
    return new Archive(store, await ArchiveKeys.read(store.location, header, [passphrase]))
  }

  async put(name: string, bytes: Uint8Array | string): Promise<void> {
    await this.store.put(name, await this.#seal(name, bytes))
  }

  /** See `ObjectStore.putIf`. */
  async putIf(name: string, text: string, version: string | undefined): Promise<string | undefined> {
    return await this.store.putIf(name, await this.#seal(name, text), version)
  }

  /** A missing object has no version, and an altered one has no bytes. */
  async find(name: string): Promise<{ readonly version?: string; readonly bytes?: Buffer | undefined }> {
    const stored = await this.store.get(name)
    if (stored === undefined) return {}
    const compressed = this.keys.decrypt(name, stored.bytes)
    return { version: stored.version, bytes: compressed && (await promisify(zstdDecompress)(compressed)) }
  }

  /** Authenticates an object without decompressing it. */
  async isIntact(name: string): Promise<boolean> {
    const stored = await this.store.get(name)
    return stored !== undefined && this.keys.decrypt(name, stored.bytes) !== undefined
  }

  /** @throws {Fault} `backup-damaged` */
  async get(name: string): Promise<Buffer> {
    const { version, bytes } = await this.find(name)
    if (bytes !== undefined) return bytes
    throw backupDamaged(
      this.store.location,
      `${name} ${version === undefined ? 'is missing' : 'was altered'}`,
    )
  }

  /** @throws {Fault} `backup-damaged` */
  async latest(): Promise<Head> {
    return JSON.parse(String(await this.get('latest'))) as Head
  }

  async cut(number: number): Promise<Cut> {
    return JSON.parse(String(await this.get(`cuts/${number}`))) as Cut
  }

  /** Undefined if it is missing or altered. */
  async findCut(number: number): Promise<Cut | undefined> {
    const { bytes } = await this.find(`cuts/${number}`)
    return bytes && (JSON.parse(String(bytes)) as Cut)
  }

  /** Oldest first. With a head, they end with its cut, even if that object is missing. */
  async cutNumbers(head?: Head): Promise<number[]> {
    const numbers = await Array.fromAsync(this.#cuts(head))
    return numbers.toSorted((a, b) => a - b).filter((cut, at, sorted) => cut !== sorted[at - 1])
  }

  /** The newest stored cut up to a number, or 0. */
  async lastCutNumber(upTo: number = Infinity, head?: Head): Promise<number> {
    let last = 0
    for await (const cut of this.#cuts(head)) if (cut > last && cut <= upTo) last = cut
    return last
  }

  /** The last cut up to a time. @throws {Fault} `backup-damaged` `record-unknown` */
  async cutAt(head: Head, timeMs: number): Promise<Cut> {
    const numbers = await this.cutNumbers(head)
    const found = lastCutUpTo(head, numbers, timeMs) ?? 0
    const next = numbers.find((cut) => cut > found)
    // The next cut shows whether a cut between them is missing, and whether `found` was ever committed.
    const chosen = next === undefined || next <= head.expiredMs ? found : (await this.cut(next)).previousMs
    if (chosen > 0) return await this.cut(chosen)
    const reach =
      next === undefined ? 'is empty' : `begins at ${new Date(timeOfCut(head, next)).toISOString()}`
    throw new Fault('record-unknown', `Cannot go back to that time: the backup ${reach}`, {
      hint: 'Choose a later time.',
    })
  }

  /**
   * A copy of a backup that was being written can have an old head. One cut beyond the head may never have been
   * committed, but a cut that follows that one proves that it was.
   * @throws {Fault} `backup-damaged`
   */
  async requireCurrent(head: Head): Promise<void> {
    const newest = await this.lastCutNumber()
    if (newest <= head.atMs) return
    const committed = (await this.findCut(newest))?.previousMs ?? 0
    // A running writer may have moved the head since it was read.
    if (committed <= (await this.latest()).atMs) return
    const time = new Date(timeOfCut(head, head.atMs)).toISOString()
    throw backupDamaged(this.store.location, `latest is older than the cuts, and reaches only --at ${time}`)
  }

  /** Erasures are numbered from 1, so that a missing one shows. Each is stored before the head counts it. */
  async erasureCount({ erasures }: Head): Promise<number> {
    let count = erasures
    while ((await this.store.get(`erasures/${count + 1}`)) !== undefined) count++
    return count
  }

  /** The paths that were erased since a cut began, newest first. */
  async erasedSince({ erasures }: Pick<Cut, 'erasures'>): Promise<string[]> {
    const erased: string[] = []
    for (let number = await this.erasureCount(await this.latest()); number > erasures; number--)
      erased.push(String(await this.get(`erasures/${number}`)))
    return erased
  }

  /** Keeps the last whole cut, `expiredMs` and every later time. A cut uses only its predecessor's data and newer data. */
  async prune(): Promise<void> {
    const head = await this.latest()
    const oldest = await this.lastCutNumber(head.expiredMs, head)
    if (oldest === 0) return
    const whole = await this.findCut(head.wholeMs ?? 0)
    const kept = [await this.cut(oldest), await this.cut(head.atMs), ...(whole === undefined ? [] : [whole])]
    const used = new Set(kept.flatMap(({ files }) => files.map(({ prefix }) => prefix)))
    const isExpired = (name: string): boolean =>
      cutNumberIn(name) < oldest && name !== `cuts/${head.wholeMs}` && !used.has(prefixOf(name))
    for (const prefix of ['cuts/', 'data/'])
      for await (const page of this.store.pages(prefix))
        for (const [name] of page.filter(([listed]) => isExpired(listed))) await this.store.remove(name)
  }

  /** In any order, and some twice. */
  async *#cuts(head: Head | undefined): AsyncGenerator<number> {
    const isCommitted = (cut: number): boolean => cut > 0 && cut <= (head?.atMs ?? Infinity)
    for await (const page of this.store.pages('cuts/'))
      yield* page.map(([name]) => cutNumberIn(name)).filter(isCommitted)
    if (head === undefined) return
    // The head also names the first cut after each correction of a clock.
    const named = head.offsets?.map(([cut]) => cut).filter((cut) => cut >= head.expiredMs) ?? []
    yield* [...named, head.atMs].filter(isCommitted)
  }

  async #seal(name: string, bytes: Uint8Array | string): Promise<Uint8Array> {
    return this.keys.encrypt(name, await promisify(zstdCompress)(bytes, fastest))
  }
}

export async function readHeader(store: ObjectStore): Promise<string | undefined> {
  const stored = await store.get(headerName)
  return stored && Buffer.from(stored.bytes).toString()
}

/** The cut itself, or the first cut that used this data. NaN for an object that no backup has written. */
export function cutNumberIn(name: string): number {
  return Number(/^(?:cuts|data)\/(\d{1,16})(?:-[\da-f-]{36}\/\d+-\d+)?$/.exec(name)?.[1])
}

export function prefixOf(name: string): string {
  return name.slice(0, name.lastIndexOf('/') + 1)
}

export function backupFailed(reason: string, hint: string): Fault {
  return new Fault('backup-failed', `Cannot continue the backup: ${reason}`, { hint })
}
