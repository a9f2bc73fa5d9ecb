// An exclusive folder lock on the real file system.
import { constants } from 'node:fs'
import { access, copyFile, link, readdir, readFile, rename, unlink, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { folderLocked } from '../../../runtime/contracts/disk-fault.ts'
import { codeOf } from '../disk-errors.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { inheritOwnerBelow } from '../folder-owner.ts'
import { claimantOf, LockProtocol } from './lock-protocol.ts'
import { tryOsLock } from './os-lock.ts'
import { isRunning, thisProcess } from '../process-identity.ts'
import type { DiskLock } from '../../../runtime/contracts/disk.ts'
import type { Claimant, LockFiles } from './lock-protocol.ts'

/**
 * Locks a folder until `release` or process exit. The OS lock excludes other processes, also in other containers.
 * The lock file names the holder, and excludes versions of Troupe that take no OS lock.
 * @throws {Fault} `folder-locked`; system errors are passed through
 */
export async function lockFolder(folder: string): Promise<DiskLock> {
  // Reports a missing or read-only folder with its error code, which SQLite would hide.
  await access(`${folder}/.`, constants.W_OK)
  const files = new SystemLockFiles(folder)
  const unlock = await tryOsLock(resolve(folder))
  if (unlock === undefined) throw await lockedFault(folder, files)
  try {
    const me = { ...(await thisProcess()), token: crypto.randomUUID(), hasOsLock: true }
    const claim = new LockProtocol(files, me, mayStillHold)
    const result = await claim.acquire()
    if (result.kind !== 'mine') throw folderLocked(folder, result.kind === 'held' ? result.pid : undefined)
    let released: Promise<void> | undefined
    const release = async (): Promise<void> => {
      await claim.release()
      await unless('ENOENT', undefined, () => inheritOwnerBelow(folder))
    }
    return { release: () => (released ??= release().finally(unlock)) }
  } catch (error) {
    unlock()
    throw error
  }
}

/**
 * Asked while this process has the OS lock, so a claimant that had that lock has ended, whoever has its process ID now.
 * Where a start time identifies the claimant, it is checked anyway: a process loses a POSIX lock by copying the folder.
 */
async function mayStillHold(claimant: Claimant): Promise<boolean> {
  return !(claimant.hasOsLock === true && claimant.startTime === '') && (await isRunning(claimant))
}

/**
 * exFAT and some shared folders have no hard links. A copy is not atomic, but has no contender there: earlier releases
 * cannot lock such a folder, and this one holds the OS lock.
 */
async function linkOrCopy(from: string, to: string): Promise<void> {
  try {
    await link(from, to)
  } catch (error) {
    if (!/^E(PERM|NOTSUP|NOSYS|ISDIR|INVAL)$/.test(codeOf(error) ?? '')) throw error
    await copyFile(from, to, constants.COPYFILE_EXCL)
  }
}

async function lockedFault(folder: string, files: LockFiles): Promise<Fault> {
  const holder = claimantOf((await files.read('lock')) ?? '', 0)
  if (holder.pid > 0 && (await isRunning(holder))) return folderLocked(folder, holder.pid)
  return new Fault(
    'folder-locked',
    `Cannot lock "${escapeText(folder, 300)}": another process holds the lock`,
    {
      hint: 'Stop that process, which may run in another container that mounts the folder, or choose another folder.',
      details: { folder },
    },
  )
}

class SystemLockFiles implements LockFiles {
  readonly #folder: string

  constructor(folder: string) {
    this.#folder = folder
  }

  make(name: string, text: string): Promise<void> {
    return writeFile(this.#at(name), text, { flag: 'wx', mode: 0o600 })
  }

  /** Does not block on a FIFO or follow symlinks. */
  read(name: string): Promise<string | undefined> {
    const flag = constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW
    return unless('ENOENT', undefined, () => readFile(this.#at(name), { encoding: 'utf8', flag }))
  }

  link(from: string, to: string): Promise<boolean> {
    const linked = unless('ENOENT', false, async () => {
      await linkOrCopy(this.#at(from), this.#at(to))
      return true
    })
    return unless('EEXIST', false, () => linked)
  }

  rename(from: string, to: string): Promise<boolean> {
    return unless('ENOENT', false, async () => {
      await rename(this.#at(from), this.#at(to))
      return true
    })
  }

  unlink(name: string): Promise<void> {
    return unless('ENOENT', undefined, () => unlink(this.#at(name)))
  }

  names(): Promise<string[]> {
    return readdir(this.#folder)
  }

  #at(name: string): string {
    return join(this.#folder, name)
  }
}

async function unless<T, E>(code: string, instead: E, act: () => Promise<T>): Promise<T | E> {
  try {
    return await act()
  } catch (error) {
    if (codeOf(error) === code) return instead
    throw error
  }
}
