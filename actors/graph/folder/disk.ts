// Reads and replaces the files of a linked folder. It follows no symbolic link.
import {
  closeSync,
  fsyncSync,
  lstatSync,
  openSync,
  mkdirSync,
  realpathSync,
  renameSync,
  rmSync,
  rmdirSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { utimes, writeFile } from 'node:fs/promises'
import { basename, join, posix } from 'node:path'
import { measureFile } from '../attachments/attachments.ts'
import { isSkipped, whyForbidden } from '../files/listing.ts'
import { randomId } from '../keys/crypto.ts'
import type { Stats } from 'node:fs'
import type { SyncedFile } from './synced-files.ts'

/** File systems round their times, FAT to two seconds. */
const timeResolutionMs = 2_500

export const changedMeanwhile = 'it has changes that were not read yet'
export const nameTaken = 'another file has this name, or one that differs only in case or Unicode form'
export const renameAdvice = 'rename it in the graph or on another device'

const temporaryName = (): string => `.troupe-${randomId()}.tmp`
export const signatureOf = (info: Stats | undefined): string =>
  [info?.ino, info?.size, info?.mtimeMs, info?.ctimeMs].join()
export const isTemporary = (file: string): boolean => /(^|\/)\.troupe-[\da-f]{24}\.tmp$/.test(file)

/** Changes with the file. Undefined while the file is so new that a further write could leave it the same. */
export function stampOf(info: Stats): string | undefined {
  return Math.abs(Date.now() - info.ctimeMs) < timeResolutionMs ? undefined : signatureOf(info)
}

/** Stays the same when a file is renamed or written in place. An inode number alone may be reused. */
export const originOf = (info: Stats | undefined): string | undefined =>
  info === undefined || info.birthtimeMs === 0 ? undefined : `${info.ino}:${info.birthtimeMs}`

export class Disk {
  readonly root: string
  readonly #changedFolders = new Set<string>()
  /** By the number of a file system: whether its creation times are real. */
  readonly #hasBirthTimes = new Map<number, boolean>()
  #pinned: string | undefined

  constructor(root: string) {
    this.root = root
  }

  /** Changes when the folder is replaced, mounted or unmounted. Undefined if it is missing. */
  get identity(): string | undefined {
    const info = statSync(this.root, { throwIfNoEntry: false })
    if (info?.isDirectory() !== true) return undefined
    return `${info.ino}:${this.#hasBirthTimes.get(info.dev) === false ? 0 : info.birthtimeMs}`
  }

  /** From now on, reads and changes fail if the path leads to another folder. Returns the identity. */
  pin(): string | undefined {
    this.#probeBirthTime()
    return (this.#pinned = this.identity)
  }

  verify(): void {
    if (this.identity !== this.#pinned) throw new Error('the folder was replaced or unmounted')
  }

  stat(file: string): Stats | undefined {
    try {
      return lstatSync(join(this.root, file), { throwIfNoEntry: false })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOTDIR') return undefined
      throw error
    }
  }

  stampOf(file: string): string | undefined {
    const info = this.stat(file)
    return info && stampOf(info)
  }

  /** Whether a file has not been touched since it had `info`. */
  isUnchanged(file: string, info: Stats | undefined): boolean {
    this.verify()
    return signatureOf(this.stat(file)) === signatureOf(info)
  }

  /** The status of a file, if it is still the one that was recorded. */
  async confirm({ file, hash, stamp }: SyncedFile): Promise<Stats | undefined> {
    const info = this.stat(file)
    if (info?.isFile() !== true) return undefined
    return stamp === signatureOf(info) || (await measureFile(join(this.root, file))).hash === hash
      ? info
      : undefined
  }

  /** Writes a hidden file that `replace` puts in place, and returns its path. */
  async stage(
    file: string,
    content: Iterable<Uint8Array>,
    mtimeMs: number,
    signal: AbortSignal,
  ): Promise<string> {
    this.#enter(file, true)
    const temporary = posix.join(posix.dirname(file), temporaryName())
    const path = join(this.root, temporary)
    try {
      await writeFile(path, content, {
        flag: 'wx',
        flush: true,
        mode: this.stat(file)?.mode ?? 0o666,
        signal,
      })
      // Some file systems do not let the time be set.
      await utimes(path, new Date(), new Date(mtimeMs)).catch(() => {})
      return temporary
    } catch (error) {
      this.discard(temporary)
      throw error
    }
  }

  replace(file: string, temporary: string): void {
    this.#enter(file, false)
    renameSync(join(this.root, temporary), join(this.root, file))
  }

  discard(temporary: string): void {
    rmSync(join(this.root, temporary), { force: true })
  }

  /** Also removes the folders that this leaves empty. */
  remove(file: string): void {
    this.#enter(file, false)
    rmSync(join(this.root, file))
    this.#removeEmptyFolders(file)
  }

  /** New folders get the modes of those that the file leaves, and folders that this leaves empty are removed. */
  rename(from: string, to: string): void {
    this.#enter(from, false)
    const modes: number[] = []
    for (let folder = posix.dirname(from); folder !== '.'; folder = posix.dirname(folder))
      modes.unshift(this.stat(folder)?.mode ?? 0o777)
    this.#enter(to, true, modes)
    renameSync(join(this.root, from), join(this.root, to))
    this.#removeEmptyFolders(from)
  }

  /** Throws unless a file with this path may be written. */
  checkName(file: string): void {
    if (isSkipped(file)) throw new Error('its path is hidden or outside the folder')
    const reason = whyForbidden(file)
    if (reason !== undefined) throw new Error(`${reason}; ${renameAdvice}`)
  }

  /** The path under which a file system that ignores case has this folder, if its name is spelled differently. */
  otherSpelling(folder: string): string | undefined {
    try {
      this.checkName(folder)
      if (this.stat(folder)?.isDirectory() !== true) return undefined
      const name = basename(realpathSync.native(join(this.root, folder)))
      const actual = posix.join(posix.dirname(folder), name)
      return actual.normalize('NFC') === folder.normalize('NFC') ? undefined : actual
    } catch {
      // Writing into the folder reports what is wrong with it.
      return undefined
    }
  }

  /** Some systems give the time of the last change as the creation time. Every write would then change the identity. */
  #probeBirthTime(): void {
    const before = statSync(this.root, { throwIfNoEntry: false })
    if (before === undefined || this.#hasBirthTimes.has(before.dev)) return
    if (![before.ctimeMs, before.mtimeMs].includes(before.birthtimeMs)) return
    try {
      const temporary = temporaryName()
      writeFileSync(join(this.root, temporary), '', { flag: 'wx' })
      this.discard(temporary)
      const after = statSync(this.root)
      if (after.ino === before.ino && after.ctimeMs !== before.ctimeMs)
        this.#hasBirthTimes.set(before.dev, after.birthtimeMs === before.birthtimeMs)
    } catch {
      // A folder that cannot be written keeps its times.
    }
  }

  #removeEmptyFolders(file: string): void {
    try {
      for (let folder = posix.dirname(file); folder !== '.'; folder = posix.dirname(folder))
        rmdirSync(join(this.root, folder))
    } catch {
      // The folder is not empty.
    }
  }

  /** Makes the changed names durable. Otherwise a power loss could look like an edit that reverts them. */
  flush(): void {
    for (const folder of this.#changedFolders) {
      this.#changedFolders.delete(folder)
      try {
        using stack = new DisposableStack()
        fsyncSync(stack.adopt(openSync(join(this.root, folder), 'r'), closeSync))
      } catch {
        // The folder may have been removed, and Windows cannot flush one.
      }
    }
  }

  /** `modes` are for new folders, and end with that of the innermost. */
  #enter(file: string, mayCreate: boolean, modes: readonly number[] = []): void {
    this.checkName(file)
    this.verify()
    let folder = '.'
    this.#changedFolders.add(folder)
    const names = file.split('/').slice(0, -1)
    for (const [index, name] of names.entries()) {
      folder = posix.join(folder, name)
      const info = this.stat(folder)
      if (info === undefined && mayCreate) mkdirSync(join(this.root, folder), modes.at(index - names.length))
      else if (info?.isDirectory() !== true) throw new Error(`${folder} is a file or a symbolic link`)
      // The next scan would take the other spelling for a rename, and repeat it on all devices.
      const actual = mayCreate ? this.otherSpelling(folder) : undefined
      if (actual !== undefined)
        throw new Error(`this system cannot have the folder ${folder} beside ${actual}; ${renameAdvice}`)
      this.#changedFolders.add(folder)
    }
  }
}
