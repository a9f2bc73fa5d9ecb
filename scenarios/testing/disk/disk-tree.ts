// An in-memory folder tree with durable names, visible names and unsynced changes.
import { diskFault } from '../../../runtime/contracts/disk-fault.ts'
import { LayeredFile } from './layered-file.ts'

export class DiskFolder {
  readonly visible = new Map<string, DiskEntry>()
  readonly durable = new Map<string, DiskEntry>()
}

export type DiskEntry = DiskFolder | LayeredFile

export interface Place {
  readonly folder: DiskFolder
  readonly name: string
}

/** A create, remove or rename. It is durable once all affected folders are synced. */
export interface NameChange {
  readonly entry: DiskEntry
  readonly from?: Place
  readonly to?: Place
  readonly unsynced: Set<DiskFolder>
}

/** Paths are absolute; `.` and `..` mean nothing here. */
export class DiskTree {
  readonly root: DiskFolder
  readonly changes: NameChange[]

  constructor(root: DiskFolder = new DiskFolder(), changes: NameChange[] = []) {
    this.root = root
    this.changes = changes
  }

  /** @throws {Fault} `disk-failed` a file is in the place of a folder */
  find(path: string, attempted: string): DiskEntry | undefined {
    let entry: DiskEntry | undefined = this.root
    for (const name of namesOf(path)) {
      if (entry === undefined) return undefined
      if (entry instanceof LayeredFile) throw blocked(attempted, path)
      entry = entry.visible.get(name)
    }
    return entry
  }

  /** @throws {Fault} `disk-failed` it is not there */
  entry(path: string, attempted: string): DiskEntry {
    const entry = this.find(path, attempted)
    if (entry === undefined) throw diskFault(attempted, path, 'missing')
    return entry
  }

  /** @throws {Fault} `disk-failed` it is not there, or a file */
  folder(path: string, attempted: string): DiskFolder {
    const entry = this.entry(path, attempted)
    if (entry instanceof LayeredFile) throw blocked(attempted, path)
    return entry
  }

  /** The parent folder and name of a path. @throws {Fault} `disk-failed` if the parent is missing or a file */
  place(path: string, attempted: string): Place {
    const names = namesOf(path)
    const name = names.pop()
    if (name === undefined) throw diskFault(attempted, path, 'other', { reason: 'it is the root' })
    return { folder: this.folder(`/${names.join('/')}`, attempted), name }
  }

  /** Durably creates a folder and its ancestors. */
  makeFolder(path: string): void {
    let folder = this.root
    const names = namesOf(path)
    for (const [index, name] of names.entries()) {
      const entry: DiskEntry = folder.visible.get(name) ?? new DiskFolder()
      if (entry instanceof LayeredFile) {
        const isLast = index === names.length - 1
        throw isLast ? diskFault('make the folder', path, 'exists') : blocked('make the folder', path)
      }
      if (!folder.visible.has(name)) putDurable({ folder, name }, entry)
      folder = entry
    }
  }

  put(to: Place, entry: DiskEntry): void {
    to.folder.visible.set(to.name, entry)
    this.changes.push({ entry, to, unsynced: new Set([to.folder]) })
  }

  move(from: Place, to: Place, entry: DiskEntry): void {
    from.folder.visible.delete(from.name)
    to.folder.visible.set(to.name, entry)
    this.changes.push({ entry, from, to, unsynced: new Set([from.folder, to.folder]) })
  }

  /** Removes recursively, with one change per name. */
  take(from: Place, entry: DiskEntry): void {
    if (entry instanceof DiskFolder) {
      for (const [name, inner] of entry.visible) this.take({ folder: entry, name }, inner)
    }
    from.folder.visible.delete(from.name)
    this.changes.push({ entry, from, unsynced: new Set([from.folder]) })
  }

  /** The changes that a folder sync starting now would cover. */
  changesOf(folder: DiskFolder): NameChange[] {
    return this.changes.filter(({ unsynced: unsafe }) => unsafe.has(folder))
  }

  sync(folder: DiskFolder, changes: readonly NameChange[]): void {
    for (const change of changes) {
      change.unsynced.delete(folder)
      const index = change.unsynced.size > 0 ? -1 : this.changes.indexOf(change)
      if (index === -1) continue
      this.changes.splice(index, 1)
      keepChange(change)
    }
  }
}

export function putDurable({ folder, name }: Place, entry: DiskEntry): void {
  folder.visible.set(name, entry)
  folder.durable.set(name, entry)
}

/** Makes a name change durable. @param of maps entries into another tree */
export function keepChange(
  { entry, from, to }: NameChange,
  of: <E extends DiskEntry>(entry: E) => E = same,
): void {
  const kept = of(entry)
  const left = from === undefined ? undefined : of(from.folder).durable
  // The name may have been reused.
  if (from !== undefined && left?.get(from.name) === kept) left.delete(from.name)
  if (to !== undefined) of(to.folder).durable.set(to.name, kept)
}

export function namesOf(path: string): string[] {
  return path.split('/').filter((name) => name !== '')
}

function same<E>(entry: E): E {
  return entry
}

function blocked(attempted: string, path: string): Error {
  return diskFault(attempted, path, 'other', { reason: 'a file is in the place of a folder' })
}
