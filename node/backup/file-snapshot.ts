// A point-in-time view of a node's files, taken without stopping or locking the node.
import { hash } from 'node:crypto'
import { open, readdir, stat } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { codeOf, systemDiskFault } from '../platform/disk-errors.ts'
import { diskFault } from '../../runtime/contracts/disk-fault.ts'
import { appFile, isBackedUp, subfolders } from './manifest.ts'
import { segmentHeaderBytes } from '../journal/log/layout.ts'
import type { FileHandle } from 'node:fs/promises'
import type { FolderKind } from './manifest.ts'

/** Bytes of a backup that are read or transferred at once. */
export const backupChunkBytesMax = 2_097_152

const attempts = 10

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
  /** Returns the next chunk, which is never empty. */
  read(path: string, offset: number, bytesMax?: number): Promise<Uint8Array>
}

/**
 * Every backed-up file is append-only or replaced by rename. Open descriptors with their current lengths therefore
 * preserve what a crash at this moment would leave, even if a compaction deletes the files. The files of apps never
 * change and may be too many to keep open.
 * @throws {Fault} `disk-failed`
 */
export async function openSnapshot(folder: string, kind: FolderKind): Promise<LocalSnapshot> {
  for (let attempt = 1; ; attempt++) {
    const snapshot = new LocalSnapshot(folder)
    try {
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
  return paths.filter((path) => isBackedUp(kind, path)).toSorted()
}

export class LocalSnapshot implements FileSnapshot {
  readonly #folder: string
  readonly #files = new Map<string, SnapshotFile>()
  readonly #handles = new Map<string, FileHandle>()

  constructor(folder: string) {
    this.#folder = folder
  }

  get files(): SnapshotFile[] {
    return [...this.#files.values()]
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
    const [file, source] = [this.#files.get(path), join(this.#folder, path)]
    if (file === undefined) throw diskFault('back up', path, 'missing')
    const fail = (error: unknown): never => {
      throw systemDiskFault('back up', source, error)
    }
    await using opened = new AsyncDisposableStack()
    const handle = this.#handles.get(path) ?? opened.use(await open(source, 'r').catch(fail))
    const chunk = Buffer.alloc(Math.min(bytesMax, file.bytes - offset))
    const { bytesRead } = await handle.read(chunk, 0, chunk.length, offset)
    if (bytesRead === 0)
      throw diskFault('back up', path, 'other', { reason: 'it was truncated during the backup' })
    return chunk.subarray(0, bytesRead)
  }

  async close(): Promise<void> {
    await Promise.all([...this.#handles.values()].map((handle) => handle.close()))
  }
}
