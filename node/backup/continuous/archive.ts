// The format of a continuous backup. docs/operations/backup.md lists its objects.
import { randomBytes } from 'node:crypto'
import { promisify } from 'node:util'
import { constants, zstdCompress, zstdDecompress } from 'node:zlib'
import { Fault } from '../../../runtime/fault.ts'
import { FileCipher, saltBytes, scryptPowerDefault } from '../../trust/file-cipher.ts'
import { isSealedKey } from '../identity-key.ts'
import { backupDamaged, backupNewer } from '../manifest.ts'
import type { SnapshotFile } from '../file-snapshot.ts'
import type { FolderKind } from '../manifest.ts'
import type { ObjectStore } from './object-store.ts'

export const headerName = 'backup.json'
const format = 1
const fastest = { params: { [constants.ZSTD_c_compressionLevel]: 1 } }

export interface ShippedFile extends SnapshotFile {
  readonly node: string
  readonly kind: FolderKind
  /** `data/TIME-ID/`. Below it, each object `FROM-TO` holds a range of bytes. */
  readonly prefix: string
}

/** A consistent state of all nodes, from just before `atMs`. */
export interface Cut {
  /** The erasures that were complete before it began. */
  readonly erasures: number
  readonly atMs: number
  /** The cut before it, or 0, so that a missing one shows. */
  readonly previousMs: number
  readonly files: readonly ShippedFile[]
  readonly identityKey?: string | undefined
}

/** The time of the newest cut or 0, its erasures, and the time before which cuts have expired. */
type Latest = Pick<Cut, 'atMs' | 'erasures'> & { readonly expiredMs: number }

export class Archive {
  readonly store: ObjectStore
  readonly #cipher: FileCipher

  private constructor(store: ObjectStore, cipher: FileCipher) {
    this.store = store
    this.#cipher = cipher
  }

  /** @throws {Fault} `backup-damaged` `backup-newer` `passphrase-wrong` */
  static async open(store: ObjectStore, passphrase: string, creates = false): Promise<Archive> {
    const stored = await store.get(headerName)
    if (stored === undefined && (!creates || (await store.list('cuts/')).length > 0))
      throw backupDamaged(store.location, `${headerName} is missing`)
    const header =
      stored === undefined
        ? { format, salt: randomBytes(saltBytes).toString('base64'), power: scryptPowerDefault, sealed: '' }
        : await new Response(Buffer.from(stored)).json().catch(() => undefined)
    const { format: written = 0 } = Object(header) as { format?: number }
    if (written > format) throw backupNewer(written, format)
    if (!isSealedKey(header)) throw backupDamaged(store.location, `${headerName} was altered`)
    const cipher = await FileCipher.derive(passphrase, {
      cluster: 'archive',
      salt: Buffer.from(header.salt, 'base64'),
      power: header.power,
    })
    const sealed = Buffer.from(cipher.check).toString('base64')
    const archive = new Archive(store, cipher)
    if (stored === undefined) {
      await archive.put('latest', JSON.stringify({ atMs: 0, erasures: 0, expiredMs: 0 }))
      await store.put(headerName, Buffer.from(JSON.stringify({ ...header, sealed })))
    } else if (sealed !== header.sealed) {
      throw new Fault(
        'passphrase-wrong',
        `Cannot decrypt ${store.location}: the passphrase is wrong, or ${headerName} was altered`,
        {
          hint: 'Give the passphrase file that the backup was started with, on every node.',
        },
      )
    }
    return archive
  }

  async put(name: string, bytes: Uint8Array | string): Promise<void> {
    await this.store.put(name, this.#cipher.encrypt(name, await promisify(zstdCompress)(bytes, fastest)))
  }

  /** @throws {Fault} `backup-damaged` */
  async get(name: string): Promise<Buffer> {
    const sealed = await this.store.get(name)
    if (sealed === undefined) throw backupDamaged(this.store.location, `${name} is missing`)
    try {
      return await promisify(zstdDecompress)(this.#cipher.decrypt(name, sealed))
    } catch {
      throw backupDamaged(this.store.location, `${name} was altered`)
    }
  }

  /** @throws {Fault} `backup-damaged` */
  async latest(): Promise<Latest> {
    return JSON.parse(String(await this.get('latest'))) as Latest
  }

  async cut(atMs: number): Promise<Cut> {
    return JSON.parse(String(await this.get(`cuts/${atMs}`))) as Cut
  }

  /** Oldest first. Includes the newest even if its object is missing. */
  async cutTimes(): Promise<number[]> {
    const times = [(await this.latest()).atMs, ...(await this.store.list('cuts/')).map(timeIn)]
    return times.filter((atMs) => atMs > 0).toSorted((a, b) => a - b)
  }

  /** The last cut up to a time. @throws {Fault} `backup-damaged` `record-unknown` */
  async cutAt(atMs: number): Promise<Cut> {
    const times = await this.cutTimes()
    const [foundMs = 0, nextMs] = [times.findLast((time) => time <= atMs), times.find((time) => time > atMs)]
    const { previousMs = 0 } = nextMs === undefined ? {} : await this.cut(nextMs)
    const isExpired = (nextMs ?? 0) <= (await this.latest()).expiredMs
    const cutMs = Math.max(foundMs, isExpired ? 0 : previousMs)
    if (cutMs > 0) return await this.cut(cutMs)
    const reach = nextMs === undefined ? 'is empty' : `begins at ${new Date(nextMs).toISOString()}`
    throw new Fault('record-unknown', `Cannot go back to that time: the backup ${reach}`, {
      hint: 'Choose a later time.',
    })
  }

  /** Call it once all data of the cut is stored. */
  async commit(cut: Cut, expiredMs: number): Promise<void> {
    await this.put(`cuts/${cut.atMs}`, JSON.stringify(cut))
    await this.put('latest', JSON.stringify({ atMs: cut.atMs, erasures: cut.erasures, expiredMs }))
  }

  /** Erasures are numbered from 1, so that a missing one shows. */
  async erasureCount(): Promise<number> {
    let { erasures } = await this.latest()
    while ((await this.store.get(`erasures/${erasures + 1}`)) !== undefined) erasures++
    return erasures
  }

  /** The paths that were erased since a cut began, newest first. */
  async erasedSince({ erasures }: Cut): Promise<string[]> {
    const erased: string[] = []
    for (let number = await this.erasureCount(); number > erasures; number--)
      erased.push(String(await this.get(`erasures/${number}`)))
    return erased
  }

  /** Throws unless the location can be read and written. */
  async probe(): Promise<void> {
    await this.latest()
    await this.put('probe', 'probe')
  }

  /** Keeps what restores `expiredMs` and every later time. A cut uses only its predecessor's data and newer data. */
  async prune(): Promise<void> {
    const latest = await this.latest()
    const oldestMs = (await this.cutTimes()).findLast((atMs) => atMs <= latest.expiredMs)
    if (oldestMs === undefined) return
    const kept = [await this.cut(oldestMs), await this.cut(latest.atMs)]
    const used = new Set(kept.flatMap(({ files }) => files.map(({ prefix }) => prefix)))
    for (const name of [...(await this.store.list('cuts/')), ...(await this.store.list('data/'))])
      if (timeIn(name) < oldestMs && !used.has(name.replace(/[^/]*$/, ''))) await this.store.remove(name)
  }
}

/** NaN for an object that no backup has written. */
function timeIn(name: string): number {
  return Number(/^(?:cuts|data)\/(\d{13})(?:-[\da-f-]{36}\/\d+-\d+)?$/.exec(name)?.[1])
}
