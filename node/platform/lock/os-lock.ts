// An operating system file lock, which works across containers and is released when its process dies.
import { chmodSync } from 'node:fs'
import type { DatabaseSync } from 'node:sqlite'

/** The file is never deleted: two processes could then lock different files of the same name. */
export const osLockName = 'os-lock'

const sqliteBusy = 5

/** Garbage collection would close a database and release its lock. */
const held = new Set<DatabaseSync>()

/**
 * Node.js has no file locking API, so this holds a write transaction on an empty SQLite database, which uses `fcntl`
 * or `LockFileEx`. Nothing else in the process may open the file: closing any descriptor releases a POSIX lock.
 * @returns a function that releases the lock, or undefined if it is taken
 */
export async function tryOsLock(folder: string): Promise<(() => void) | undefined> {
  const { DatabaseSync: Database } = await import('node:sqlite')
  const path = `${folder}/${osLockName}`
  const database = new Database(path)
  try {
    // Exactly one contender wins IMMEDIATE; with EXCLUSIVE, all of them can fail.
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE')
  } catch (error) {
    database.close()
    if ((error as { readonly errcode?: unknown }).errcode === sqliteBusy) return undefined
    throw error
  }
  held.add(database)
  try {
    chmodSync(path, 0o600)
  } catch {
    // The file is empty, and not every file system has modes.
  }
  return () => {
    if (held.delete(database)) database.close()
  }
}
