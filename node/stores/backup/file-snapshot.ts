// A point-in-time view of a node's files, taken without stopping or locking the node.
import { hash } from 'node:crypto'
import { open, readdir, stat } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { codeOf, systemDiskFault } from '../../platform/disk-errors.ts'
import { diskFault } from '../../../runtime/contracts/disk-fault.ts'
import { appFile, appFolderFile, isBackedUp, subfolders } from './manifest.ts'
import { segmentHeaderBytes } from '../../journal/log/layout.ts'
import { listAppFolders } from './app-folders.ts'
import { isDeepStrictEqual } from 'node:util'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { AppFolderListing, FolderFile } from './app-folders.ts'
import type { FileHandle } from 'node:fs/promises'
import type { FolderKind } from './manifest.ts'

/** Bytes of a backup that are read or transferred at once. */
export const backupChunkBytesMax = 2_097_152

const attempts = 10
/** Files of apps' folders that a backup keeps open. It fails if one of the others is replaced before it is copied. */
const openFolderFilesMax = 4_000

export type NodeFolders = Readonly<Record<FolderKind, string | undefined>>

export interface SnapshotFile {
  /** Relative, with forward slashes. */
  readonly path: string
  readonly bytes: number
  /** Of a log file: stays the same while it is only appended to. */
  readonly identity?: string
  readonly modifiedMs?: number
}

export interface FileSnapshot {
  readonly files: readonly SnapshotFile[]
  readonly leftOut?: readonly string[] | undefined
  /** Returns the next chunk, which is never empty. */
  read(path: string, offset: number, bytesMax?: number): Promise<Uint8Array>
}

/**
 * Every backed-up file is append-only or replaced by rename. Open descriptors with their current lengths therefore
 * preserve what a crash at this moment would leave, even if a compaction deletes the files. The files of apps never
 * change and may be too many to keep open.
 * @throws {Fault} `disk-failed`
 */
export async function openSnapshot(
  folder: string,
  kind: FolderKind,
  hasAppFolders: boolean = kind === 'journal',
): Promise<LocalSnapshot> {
  for (let attempt = 1; ; attempt++) {
    const snapshot = new LocalSnapshot(folder)
    try {
      if (hasAppFolders) await snapshot.addAppFolders()
      for (const path of await listFiles(folder, kind)) await snapshot.add(path)
      return snapshot
    } catch (error) {
      await snapshot.close()
      // A compaction may delete a file after it was listed.
      if (codeOf(error) !== 'ENOENT' || attempt === attempts) throw systemDiskFault('back up', folder, error)
    }
  }
}

async function listFiles(folder: string, kind: FolderKind): Promise<string[]> {
  const paths = await readdir(folder)
  for (const subfolder of subfolders[kind]) {
    if (!paths.includes(subfolder)) continue
    const names = await readdir(join(folder, subfolder), { recursive: subfolder === 'files' })
    for (const name of names) paths.push(`${subfolder}/${name.replaceAll(sep, '/')}`)
  }
  return paths.filter((path) => isBackedUp(kind, path) && !appFolderFile.test(path)).toSorted()
}

export class LocalSnapshot implements FileSnapshot {
  readonly #folder: string
  readonly #files = new Map<string, SnapshotFile>()
  readonly #handles = new Map<string, FileHandle>()

  readonly #folderFiles = new Map<string, FolderFile>()
  #listing: AppFolderListing | undefined

  constructor(folder: string) {
    this.#folder = folder
  }

  get files(): SnapshotFile[] {
    return [...this.#files.values()]
  }

  get leftOut(): readonly string[] | undefined {
    return this.#listing?.leftOut
  }

  async addAppFolders(): Promise<void> {
    this.#listing = await listAppFolders(this.#folder)
    for (const file of this.#listing.files) {
      const { path, source, bytes, modifiedMs } = file
      if (this.#handles.size < openFolderFilesMax) this.#handles.set(path, await open(source, 'r'))
      this.#folderFiles.set(path, file)
      this.#files.set(path, { path, bytes, modifiedMs })
    }
  }

  /** If the apps' folders have not changed since before the journal was cut, both are of one moment. */
  async isConsistent(): Promise<boolean> {
    return (
      this.#listing === undefined ||
      isDeepStrictEqual(this.#listing.files, (await listAppFolders(this.#folder)).files)
    )
  }

  async add(path: string): Promise<void> {
    const source = join(this.#folder, path)
    const handle = appFile.test(path) ? undefined : await open(source, 'r')
    if (handle !== undefined) this.#handles.set(path, handle)
    const { size: bytes, ino, mtimeMs } = await (handle?.stat() ?? stat(source))
    // Inode numbers are reused, so the header counts too.
    const header = path.endsWith('.log')
      ? await handle?.read(Buffer.alloc(segmentHeaderBytes), { position: 0 })
      : undefined
    const identity = header && `${ino} ${hash('sha256', header.buffer).slice(0, 16)}`
    this.#files.set(path, { path, bytes, modifiedMs: mtimeMs, ...(identity !== undefined && { identity }) })
  }

  /** Moves a journal's snapshot to a later length of its active segment, whose records may refer to new files. */
  async advance(path: string, bytes: number): Promise<void> {
    this.#files.set(path, { ...this.#files.get(path), path, bytes })
    // On a full disk, a failed rotation leaves the next segment without its header. That file is no part of the log.
    for (const file of this.files)
      if (file.path.startsWith('log/') && file.path > path && file.bytes < segmentHeaderBytes)
        this.#files.delete(file.path)
    for (const other of await listFiles(this.#folder, 'journal'))
      if (appFile.test(other) && !this.#files.has(other)) await this.add(other)
  }

  async read(path: string, offset: number, bytesMax: number = backupChunkBytesMax): Promise<Uint8Array> {
    const listed = this.#folderFiles.get(path)
    const [file, source] = [this.#files.get(path), listed?.source ?? join(this.#folder, path)]
    if (file === undefined) throw diskFault('back up', path, 'missing')
    const fail = (error: unknown): never => {
      throw systemDiskFault('back up', source, error)
    }
    await using opened = new AsyncDisposableStack()
    const handle = this.#handles.get(path) ?? opened.use(await open(source, 'r').catch(fail))
    const chunk = Buffer.alloc(Math.min(bytesMax, file.bytes - offset))
    const { bytesRead } = await handle.read(chunk, 0, chunk.length, offset)
    // A database changes in place.
    if (listed !== undefined && (await handle.stat()).mtimeMs !== listed.modifiedMs)
      throw filesChanged(source)
    if (bytesRead === 0)
      throw diskFault('back up', path, 'other', { reason: 'it was truncated during the backup' })
    return chunk.subarray(0, bytesRead)
  }

  async close(): Promise<void> {
    await Promise.all([...this.#handles.values()].map((handle) => handle.close()))
  }
}

export function filesChanged(place: string): Fault {
  return new Fault('backup-failed', `Cannot back up "${place}": an app changed its files during the backup`, {
    hint: 'Retry with an empty folder, when no pipeline runs.',
    details: { isChanging: true },
  })
}
