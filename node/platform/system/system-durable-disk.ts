// The `DurableDisk` implementation backed by the file system and fsync.
import { close, constants, fstat, fsync, open } from 'node:fs'
import { mkdir, readdir, rename, rm } from 'node:fs/promises'
import { dirname, resolve as absolute } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { diskFault } from '../../../runtime/contracts/disk-fault.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { codeOf, systemDiskFault } from '../disk-errors.ts'
import { inheritOwner, inheritOwnerDown } from '../folder-owner.ts'
import { lockFolder } from '../lock/folder-lock.ts'
import { SystemFile } from './system-file.ts'
import type { DiskFile, DiskLock, DurableDisk, OpenMode } from '../../../runtime/contracts/disk.ts'

/** Only the owner may read, write and enter. */
const privateFile = 0o600
const privateFolder = 0o700

/**
 * Do not block on a FIFO, acquire a controlling terminal, or follow a symlink that could redirect writes. Symlinks
 * in parent folders are allowed.
 */
const safeOpenFlags = constants.O_NONBLOCK | constants.O_NOCTTY | constants.O_NOFOLLOW

const flags: Readonly<Record<OpenMode, number>> = {
  read: constants.O_RDONLY | safeOpenFlags,
  write: constants.O_RDWR | safeOpenFlags,
  create: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL | safeOpenFlags,
}

/** The real DurableDisk. A file that is not closed stays open until the process ends. */
export class SystemDurableDisk implements DurableDisk {
  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const fd = await opened(path, flags[mode])
    try {
      // FIFOs and devices also open successfully, so check the type.
      const stat = await withDiskFault('open', path, () => promisify(fstat)(fd))
      if (!stat.isFile()) throw diskFault('open', path, 'not-a-file')
      if (mode === 'create') await withDiskFault('open', path, () => inheritOwner(path, fd))
      return new SystemFile(fd, path)
    } catch (fault) {
      close(fd, () => {})
      throw fault
    }
  }

  async makeFolder(path: string): Promise<void> {
    // Walking up a relative path would stop at `.`.
    const whole = absolute(path)
    const first = await withDiskFault('make the folder', path, () =>
      mkdir(whole, { recursive: true, mode: privateFolder }),
    )
    if (first === undefined) return
    await withDiskFault('make the folder', path, () => inheritOwnerDown(absolute(first), whole))
    for (let made = whole; ; made = dirname(made)) {
      await this.syncFolder(dirname(made))
      if (made === absolute(first) || made === dirname(made)) return
    }
  }

  async names(path: string): Promise<string[]> {
    const entries = await withDiskFault('list', path, () => readdir(path, { withFileTypes: true }))
    return entries.map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name)).toSorted()
  }

  rename(from: string, to: string): Promise<void> {
    return withDiskFault('rename', from, () => onceClosed(() => rename(from, to)))
  }

  remove(path: string): Promise<void> {
    return withDiskFault('remove', path, () => onceClosed(() => rm(path, { recursive: true })))
  }

  async syncFolder(path: string): Promise<void> {
    // Windows cannot sync a folder; NTFS logs changes to names itself.
    if (process.platform === 'win32') return
    const fd = await opened(path, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NONBLOCK)
    try {
      await promisify(fsync)(fd)
    } catch (error) {
      throw systemDiskFault('sync the folder', path, error, 'unknown')
    } finally {
      close(fd, () => {})
    }
  }

  lock(folder: string): Promise<DiskLock> {
    return withDiskFault('lock', folder, () => lockFolder(folder))
  }
}

/** On Windows, virus scanners and indexers open files for a moment, and a rename or deletion fails meanwhile. */
async function onceClosed(change: () => Promise<void>): Promise<void> {
  for (const delayMs of process.platform === 'win32' ? [10, 40, 150, 300, 500] : []) {
    try {
      return await change()
    } catch (error) {
      if (!/^E(PERM|ACCES|BUSY)$/.test(codeOf(error) ?? '')) throw error
      await sleep(delayMs)
    }
  }
  await change()
}

function opened(path: string, how: number): Promise<number> {
  return withDiskFault('open', path, () => promisify(open)(path, how, privateFile))
}

async function withDiskFault<T>(attempted: string, path: string, act: () => Promise<T>): Promise<T> {
  try {
    return await act()
  } catch (error) {
    throw Fault.is(error) ? error : systemDiskFault(attempted, path, error)
  }
}
