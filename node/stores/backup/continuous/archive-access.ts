// Opens the archive for a node that backs up to it: creates a new one, survives a lost header, and changes the passphrase.
import { Mutex } from '../../../../runtime/base/mutex.ts'
import { backupDamaged } from '../manifest.ts'
import { ArchiveKeys, headerName } from './archive-keys.ts'
import { Archive, backupFailed, readHeader } from './archive.ts'
import type { BackupLink, BackupLocation } from './backup-link.ts'
import type { ObjectStore } from './stores/contract.ts'

export interface AccessOptions {
  readonly store: ObjectStore
  readonly link: BackupLink
  readonly location: BackupLocation
  readonly passphrase: string
  readonly previousPassphrase?: string | undefined
}

interface OpenOptions {
  readonly mayCreate?: boolean
  /** Also creates a backup in an empty location that had one. */
  readonly mayRecreate?: boolean
}

export class ArchiveAccess {
  readonly #options: AccessOptions
  readonly #opening = new Mutex()
  #archive: Archive | undefined

  constructor(options: AccessOptions) {
    this.#options = options
  }

  /** The archive is open with the previous passphrase. */
  get needsNewPassphrase(): boolean {
    return this.#archive?.keys.usesPassphrase(this.#options.passphrase) === false
  }

  /** The archive as it was last opened. @param header opens it again unless it has this header */
  async current(header?: string): Promise<Archive> {
    const archive = this.#archive
    if (archive === undefined || (header ?? archive.keys.header) !== archive.keys.header)
      return await this.open()
    return archive
  }

  /** @throws {Fault} `backup-damaged` `backup-newer` `passphrase-wrong` `backup-failed` */
  open({ mayCreate = false, mayRecreate = false }: OpenOptions = {}): Promise<Archive> {
    return this.#opening.run(async () => {
      const { store, passphrase, link, location } = this.#options
      const header = await readHeader(store)
      // A location that becomes empty while the service runs is more likely unmounted than new.
      if (
        header === undefined &&
        mayCreate &&
        this.#archive === undefined &&
        (await store.list('cuts/')).size === 0
      ) {
        if (!mayRecreate && (await link.hasUsed(location.to)))
          throw backupFailed(
            `${store.location} is empty, but this data was backed up there`,
            'Check that the volume is mounted. To begin a new backup there, run "service take-backup".',
          )
        return await this.#publish(await ArchiveKeys.create(passphrase), undefined)
      }
      try {
        return await this.#use(await this.#keysOf(header))
      } catch (error) {
        const keys = await this.#rememberedKeys().catch(() => undefined)
        if (keys === undefined) throw error
        return await this.#use(keys)
      }
    })
  }

  /** One conditional write changes the passphrase, so a kill leaves either of them in force. For the writer only. */
  async changePassphrase(): Promise<void> {
    const { store, keys } = await this.current()
    const replacement = await ArchiveKeys.create(this.#options.passphrase, keys)
    await this.#opening.run(async () => this.#publish(replacement, (await store.get(headerName))?.version))
  }

  /** Stores the header again if it is missing or altered, and says whether it was. For the writer only. */
  async repairHeader(): Promise<boolean> {
    const { store, keys: known } = await this.current()
    const stored = await store.get(headerName)
    if (stored !== undefined && Buffer.from(stored.bytes).toString() === known.header) return false
    await this.#publish((await this.open()).keys, stored?.version)
    return true
  }

  async #keysOf(header: string | undefined): Promise<ArchiveKeys> {
    const { store, passphrase, previousPassphrase = passphrase } = this.#options
    if (header === undefined) throw backupDamaged(store.location, `${headerName} is missing`)
    if (header === this.#archive?.keys.header) return this.#archive.keys
    return await ArchiveKeys.read(store.location, header, [...new Set([passphrase, previousPassphrase])])
  }

  /** The keys of this node's copy of the header, if they decrypt the head or, without a head, the newest cut. */
  async #rememberedKeys(): Promise<ArchiveKeys | undefined> {
    const { store, link } = this.#options
    const archive = new Archive(store, await this.#keysOf((await link.location())?.header))
    const head = await archive.find('latest')
    const proof =
      head.version === undefined ? await archive.findCut(await archive.lastCutNumber()) : head.bytes
    return proof && archive.keys
  }

  async #publish(keys: ArchiveKeys, version: string | undefined): Promise<Archive> {
    if ((await this.#options.store.putIf(headerName, Buffer.from(keys.header), version)) === undefined)
      throw backupFailed(
        `another service has just written ${headerName}`,
        'Give each service its own location.',
      )
    return await this.#use(keys)
  }

  async #use(keys: ArchiveKeys): Promise<Archive> {
    const { store, link, location } = this.#options
    this.#archive = new Archive(store, keys)
    await link.saveLocation({ ...location, header: keys.header })
    return this.#archive
  }
}
