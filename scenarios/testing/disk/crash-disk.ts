// An in-memory disk with injectable crashes, errors and corruption.
import { diskFault, folderLocked } from '../../../runtime/contracts/disk-fault.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { CrashFile } from './crash-file.ts'
import { DiskFaultInjector } from './fault-injector.ts'
import { DiskFolder, DiskTree, putDurable } from './disk-tree.ts'
import { cloneTree, UnsyncedChanges, randomOutcomes, outcomeCombinations } from './crash-states.ts'
import { LayeredFile } from './layered-file.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { DiskFile, DiskLock, DurableDisk, OpenMode } from '../../../runtime/contracts/disk.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { DiskHook, DiskOp } from './fault-injector.ts'
import type { DiskEntry } from './disk-tree.ts'

/** Crash states to sample when there are too many to enumerate. */
export const crashSamplesDefault = 1_000
/** The pid reported in lock faults. */
const ownPid = 1

export interface CrashDiskOptions {
  /** Operations complete in a turn of this clock, or in a microtask without one. */
  readonly clock?: Clock | undefined
  readonly hook?: DiskHook | undefined
}

export interface CrashStatesOptions {
  /** Drives torn writes and sampling. Default: a fixed seed. */
  readonly random?: Random
  /** Default `crashSamplesDefault`. */
  readonly samples?: number
}

interface Holder {
  readonly pid: number
  isAlive: boolean
}

/**
 * Writes are visible at once and durable after `sync`; names are durable after `syncFolder`. A crash keeps, loses
 * or tears (by sector) each unsynced change independently, except that one file's name changes stay ordered. A
 * crashed disk rejects all operations; post-crash states are new disks.
 */
export class CrashDisk implements DurableDisk {
  readonly #injector: DiskFaultInjector
  readonly #tree: DiskTree
  readonly #holders = new Map<DiskFolder, Holder>()

  constructor(options: CrashDiskOptions = {}, tree: DiskTree = new DiskTree()) {
    this.#injector = new DiskFaultInjector(options.clock, options.hook)
    this.#tree = tree
  }

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    return this.#pass('open', path, () => {
      const file = mode === 'create' ? this.#create(path) : this.#file(path, 'open')
      return () => new CrashFile(this.#injector, file, path, mode)
    })
  }

  makeFolder(path: string): Promise<void> {
    return this.#pass('make-folder', path, () => {
      this.#tree.makeFolder(path)
      return () => {}
    })
  }

  names(path: string): Promise<string[]> {
    return this.#pass('names', path, () => () => {
      const entries = [...this.#tree.folder(path, 'list').visible]
      return entries.map(([name, entry]) => (entry instanceof DiskFolder ? `${name}/` : name)).toSorted()
    })
  }

  rename(from: string, to: string): Promise<void> {
    return this.#pass('rename', from, () => {
      const entry = this.#tree.entry(from, 'rename')
      const target = this.#tree.find(to, 'rename')
      if (target === entry) return () => {}
      if (target instanceof DiskFolder && entry instanceof LayeredFile)
        throw diskFault('rename', from, 'not-a-file')
      const isBlocked = target !== undefined && entry instanceof DiskFolder
      if (isBlocked) throw diskFault('rename', from, 'other', { reason: 'the new name is taken' })
      this.#tree.move(this.#tree.place(from, 'rename'), this.#tree.place(to, 'rename'), entry)
      return () => {}
    })
  }

  remove(path: string): Promise<void> {
    return this.#pass('remove', path, () => {
      const entry = this.#tree.entry(path, 'remove')
      this.#tree.take(this.#tree.place(path, 'remove'), entry)
      return () => {}
    })
  }

  syncFolder(path: string): Promise<void> {
    return this.#pass('sync-folder', path, () => {
      const folder = this.#tree.folder(path, 'sync the folder')
      const changes = this.#tree.changesOf(folder)
      return () => this.#tree.sync(folder, changes)
    })
  }

  lock(folder: string): Promise<DiskLock> {
    return this.#pass('lock', folder, () => {
      const holder = this.#hold(folder, ownPid)
      let released: Promise<void> | undefined
      const release = (): Promise<void> => (released ??= this.#release(folder, holder))
      return () => ({ release })
    })
  }

  /** Simulates a lock held by another process. @throws {Fault} `folder-locked` */
  lockElsewhere(folder: string, pid: number): { die(): void } {
    const holder = this.#hold(folder, pid)
    return { die: () => void (holder.isAlive = false) }
  }

  /** Called before every operation. */
  set hook(hook: DiskHook | undefined) {
    this.#injector.hook = hook
  }

  set clock(clock: Clock | undefined) {
    this.#injector.clock = clock
  }

  /** Counts operations of one kind or all kinds, including failed ones. */
  count(op?: DiskOp): number {
    return this.#injector.count(op)
  }

  get isHalted(): boolean {
    return this.#injector.isHalted
  }

  /** Simulates process death. The disk rejects operations, but can still be inspected, cloned and crashed. */
  halt(): void {
    this.#injector.halt()
  }

  /** The disk after a process restart: keeps unsynced changes, but no locks, open files or hook. */
  clone(): CrashDisk {
    return this.#next(cloneTree(this.#tree))
  }

  /** Simulates power loss. @returns a random post-crash state */
  crash(random: Random): CrashDisk {
    this.halt()
    const pending = new UnsyncedChanges(this.#tree)
    return this.#next(pending.crash(randomOutcomes(pending.counts, random), random))
  }

  /** The number of unsynced content and name changes. */
  get pendingCount(): number {
    return new UnsyncedChanges(this.#tree).counts.length
  }

  /** The number of combinations of their outcomes. */
  get crashStateCount(): number {
    return new UnsyncedChanges(this.#tree).combinations
  }

  /**
   * Lazily yields the possible post-crash disks, leaving this one running. Up to `enumeratedChangesMax` changes,
   * yields every combination of kept, lost and torn (one tear each); above that, `samples` of them.
   */
  *crashStates(options: CrashStatesOptions = {}): Generator<CrashDisk> {
    const { random = seededRandom('crash states'), samples = crashSamplesDefault } = options
    // Snapshot, because this disk may change during iteration.
    const pending = new UnsyncedChanges(cloneTree(this.#tree))
    for (const numbers of outcomeCombinations(pending.counts, random, samples)) {
      yield this.#next(pending.crash(numbers, random))
    }
  }

  /** All visible files, sorted. */
  files(): string[] {
    return [...filesIn(this.#tree.root, '')].toSorted()
  }

  /** A copy of a file's visible contents. */
  contents(path: string): Uint8Array {
    return this.#file(path, 'read').visible.copy()
  }

  /** Durably replaces a file, creating it and its folders if needed. */
  put(path: string, bytes: Uint8Array): void {
    const file = this.#tree.find(path, 'put') ?? new LayeredFile()
    if (file instanceof DiskFolder) throw diskFault('put', path, 'not-a-file')
    file.put(bytes)
    this.#tree.makeFolder(path.slice(0, path.lastIndexOf('/')))
    putDurable(this.#tree.place(path, 'put'), file)
  }

  /** Flips one bit and makes the file durable. @param bit 0 is the lowest bit of the first byte */
  flip(path: string, bit: number): void {
    const bytes = this.contents(path)
    const index = Math.floor(bit / 8)
    invariant(index >= 0 && index < bytes.length, 'A bit was flipped that is not in the file')
    bytes[index] = (bytes[index] ?? 0) ^ (1 << (bit % 8))
    this.#file(path, 'flip').put(bytes)
  }

  /** Durably removes a folder tree, if it exists. */
  wipe(path: string): void {
    if (this.#tree.find(path, 'wipe') === undefined) return
    const { folder, name } = this.#tree.place(path, 'wipe')
    folder.visible.delete(name)
    folder.durable.delete(name)
  }

  /** Truncates a file and makes it durable. */
  cut(path: string, length: number): void {
    this.#file(path, 'cut').put(this.contents(path).subarray(0, length))
  }

  #pass<T>(op: DiskOp, path: string, begin: () => () => T): Promise<T> {
    return this.#injector.pass({ op, path, begin })
  }

  #file(path: string, attempted: string): LayeredFile {
    const entry = this.#tree.entry(path, attempted)
    if (entry instanceof DiskFolder) throw diskFault(attempted, path, 'not-a-file')
    return entry
  }

  #create(path: string): LayeredFile {
    if (this.#tree.find(path, 'open') !== undefined) throw diskFault('open', path, 'exists')
    const file = new LayeredFile()
    this.#tree.put(this.#tree.place(path, 'open'), file)
    return file
  }

  /** The lock file is durable at once, so it adds no crash states. */
  #hold(path: string, pid: number): Holder {
    const folder = this.#tree.folder(path, 'lock')
    const other = this.#holders.get(folder)
    if (other?.isAlive === true) throw folderLocked(path, other.pid)
    const holder = { pid, isAlive: true }
    this.#holders.set(folder, holder)
    putDurable({ folder, name: 'lock' }, new LayeredFile())
    return holder
  }

  #release(path: string, holder: Holder): Promise<void> {
    return this.#pass('release', path, () => () => {
      const folder = this.#tree.find(path, 'release')
      if (!(folder instanceof DiskFolder) || this.#holders.get(folder) !== holder) return
      this.#holders.delete(folder)
      folder.visible.delete('lock')
      folder.durable.delete('lock')
    })
  }

  #next(tree: DiskTree): CrashDisk {
    return new CrashDisk({ clock: this.#injector.clock }, tree)
  }
}

function* filesIn(folder: DiskFolder, path: string): Generator<string> {
  for (const [name, entry] of folder.visible as ReadonlyMap<string, DiskEntry>) {
    if (entry instanceof DiskFolder) yield* filesIn(entry, `${path}/${name}`)
    else yield `${path}/${name}`
  }
}
