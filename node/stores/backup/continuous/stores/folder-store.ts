// Keeps a backup's objects as files, in a folder that several machines may share.
import { hash } from 'node:crypto'
import { opendir, readFile, rename, rm, rmdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { codeOf, systemDiskFault } from '../../../../platform/disk-errors.ts'
import { SystemDurableDisk } from '../../../../platform/system/system-durable-disk.ts'
import { writeDurably } from '../../durable-copy.ts'
import { joinPages } from './contract.ts'
import type { ObjectStore, StoredObject, Page } from './contract.ts'

const objectsPerPage = 1_000
const lockRetryMs = 50
const lockAttemptsBeforeBreaking = 20

export function folderStore(location: string): ObjectStore {
  return {
    location,
    get: (name) => read(join(location, name)),
    async put(name, bytes) {
      const path = join(location, name)
      const unfinished = `${path}.${crypto.randomUUID()}.new`
      try {
        await writeDurably(unfinished, [bytes])
        await rename(unfinished, path)
      } finally {
        await rm(unfinished, { force: true })
      }
      await new SystemDurableDisk().syncFolder(dirname(path))
    },
    putIf: (name, bytes, version) => replaceIf(join(location, name), bytes, version),
    pages: (prefix) => pagesOf(location, prefix),
    list: (prefix) => joinPages(pagesOf(location, prefix)),
    async remove(name) {
      await rm(join(location, name), { force: true })
      await removeIfEmpty(dirname(join(location, name)))
    },
  }
}

async function* pagesOf(location: string, prefix: string): AsyncGenerator<Page> {
  const folder = join(location, prefix)
  const page: Page[number][] = []
  for await (const entry of (await opendir(folder).catch(unlessMissing(folder))) ?? []) {
    if (entry.isDirectory()) yield* pagesOf(location, `${prefix}${entry.name}/`)
    if (!entry.isFile() || entry.name.endsWith('.new')) continue
    const path = join(folder, entry.name)
    const file = await stat(path).catch(unlessMissing(path))
    if (file !== undefined) page.push([prefix + entry.name, `${file.size} ${file.ctimeMs}`])
    if (page.length === objectsPerPage) yield page.splice(0)
  }
  yield page
}

async function read(path: string): Promise<StoredObject | undefined> {
  const bytes = await readFile(path).catch(unlessMissing(path))
  return bytes && { bytes, version: hash('sha256', bytes) }
}

/**
 * The lock is the folder `PATH.lock` with the holder's new file in it, and moving that file into place releases it.
 * Breaking the lock deletes the file, so a holder that was only slow can no longer write.
 */
async function replaceIf(
  path: string,
  bytes: Uint8Array,
  version: string | undefined,
): Promise<string | undefined> {
  // Checking first also avoids creating the folder of a share that is no longer mounted.
  if ((await read(path))?.version !== version) return undefined
  const file = `${crypto.randomUUID()}.new`
  const [prepared, lock] = [`${path}.${file}`, `${path}.lock`]
  try {
    await writeDurably(join(prepared, file), [bytes])
    await takeLock(prepared, lock)
    if ((await read(path))?.version !== version) return undefined
    await rename(join(lock, file), path)
    await new SystemDurableDisk().syncFolder(dirname(path))
    return hash('sha256', bytes)
  } finally {
    await rm(prepared, { force: true, recursive: true })
    await rm(join(lock, file), { force: true })
    await removeIfEmpty(lock)
  }
}

/** Renaming a folder fails while the target has a file in it. */
async function takeLock(prepared: string, lock: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await rename(prepared, lock)
    } catch (error) {
      if (attempt === 2 * lockAttemptsBeforeBreaking) throw systemDiskFault('lock', lock, error)
    }
    await sleep(lockRetryMs)
    if (attempt === lockAttemptsBeforeBreaking) await rm(lock, { force: true, recursive: true })
  }
}

async function removeIfEmpty(folder: string): Promise<void> {
  await rmdir(folder).catch(() => undefined)
}

function unlessMissing(path: string): (error: unknown) => undefined {
  return (error) => {
    if (codeOf(error) !== 'ENOENT') throw systemDiskFault('read', path, error)
  }
}
