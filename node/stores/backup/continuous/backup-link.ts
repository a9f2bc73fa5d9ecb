// The files in a journal folder that tie its data to a continuous backup. No backup includes them.
import { existsSync } from 'node:fs'
import { constants, open, readFile, rm, stat } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join, resolve } from 'node:path'
import { codeOf, systemDiskFault } from '../../../platform/disk-errors.ts'
import { replaceFile } from '../../../platform/replace-file.ts'
import { SystemDurableDisk } from '../../../platform/system/system-durable-disk.ts'
import { backupDamaged, backupNewer } from '../manifest.ts'
import type { Holder } from './archive.ts'

const positionName = 'backup-position.json'
const locationName = 'backup-location.json'
const erasuresName = 'backup-erasures.json'
const format = 1
/** One sector, which is overwritten in place. That is atomic, and needs no free space. */
const positionBytes = 512

/** The point of the backup's history that the data continues. */
export interface Position {
  /** The last tokens that this data's writer has put, or was about to put, in the head. */
  readonly tokens: readonly string[]
  /** Set by a restore, until the data has become the writer. */
  readonly isRestored?: boolean
  /** In a cluster: identifies the folder in which this file was written. */
  readonly folder?: string
  /** In a cluster: the council's tokens at the first start of a copy of that folder. */
  readonly copiedTokens?: readonly string[]
}

export interface BackupLocation {
  readonly to: string
  readonly passphraseFile: string
  /** A copy of `backup.json`, without which nothing can be decrypted. */
  readonly header?: string | undefined
}

function absoluteLocation(to: string): string {
  return to.includes('://') ? to : resolve(to)
}

export class BackupLink {
  readonly folder: string

  constructor(journalFolder: string) {
    this.folder = journalFolder
  }

  get exists(): boolean {
    return [positionName, locationName].some((name) => existsSync(join(this.folder, name)))
  }

  get locationFile(): string {
    return join(this.folder, locationName)
  }

  async position(): Promise<Position> {
    return (await this.#read<Position>(positionName)) ?? { tokens: [] }
  }

  async savePosition(position: Position): Promise<void> {
    const disk = new SystemDurableDisk()
    await disk.makeFolder(this.folder)
    await using file = await open(
      join(this.folder, positionName),
      constants.O_RDWR | constants.O_CREAT,
      0o600,
    )
    await file.write(JSON.stringify({ format, ...position }).padEnd(positionBytes), 0)
    await file.sync()
    await disk.syncFolder(this.folder)
  }

  /** Undefined in a copy of the folder, which must not use the backup of its original by itself. */
  async location(): Promise<BackupLocation | undefined> {
    const stored = await this.#read<BackupLocation & { folder: string }>(locationName)
    return stored?.folder === (await this.#folderId()) ? stored : undefined
  }

  /** Whether this folder has opened a backup at that location before. */
  async hasUsed(to: string): Promise<boolean> {
    const stored = await this.location()
    return stored?.header !== undefined && stored.to === absoluteLocation(to)
  }

  async saveLocation(given: BackupLocation): Promise<void> {
    const to = absoluteLocation(given.to)
    const passphraseFile = resolve(given.passphraseFile)
    const stored = await this.location()
    const header = given.header ?? (stored?.to === to ? stored.header : undefined)
    if (stored?.to === to && stored.passphraseFile === passphraseFile && stored.header === header) return
    replaceFile(
      this.locationFile,
      JSON.stringify({ format, to, passphraseFile, header, folder: await this.#folderId() }),
    )
  }

  /** Paths that are erased here, but not yet in the backup. */
  async erasures(): Promise<readonly string[]> {
    return (await this.#read<{ paths: string[] }>(erasuresName))?.paths ?? []
  }

  async saveErasures(paths: readonly string[]): Promise<void> {
    const file = join(this.folder, erasuresName)
    if (paths.length > 0) return replaceFile(file, JSON.stringify({ format, paths }))
    await rm(file, { force: true })
    await new SystemDurableDisk().syncFolder(this.folder)
  }

  /** Describes this process. Without a boot ID, the host name must do to tell machines apart. */
  async newHolder(nodeName: string): Promise<Holder> {
    const boot = await readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(hostname)
    return {
      name: `"${nodeName}" on ${hostname()} in ${this.folder}`,
      run: crypto.randomUUID(),
      folder: await this.#folderId(),
      // A snapshot of a volume has the same inodes, but is another device.
      boot: `${boot.trim()} ${(await stat(this.folder)).dev}`,
    }
  }

  async #folderId(): Promise<string> {
    const { ino, birthtimeMs, ctimeMs } = await stat(this.folder)
    // Where the system has no time of creation, Node.js reports that of the last change.
    return `${ino} ${birthtimeMs === ctimeMs ? 0 : birthtimeMs}`
  }

  async #read<T>(name: string): Promise<T | undefined> {
    const file = join(this.folder, name)
    const text = await readFile(file, 'utf8').catch((error: unknown) => {
      if (codeOf(error) === 'ENOENT') return ''
      throw systemDiskFault('read', file, error)
    })
    if (text === '') return undefined
    const stored = (await Promise.try(JSON.parse, text).catch(() => {
      throw backupDamaged(this.folder, `${name} is not JSON`)
    })) as T & { format: number }
    if (stored.format > format) throw backupNewer(stored.format, format)
    return stored
  }
}
