// Keeps the loader's results for other threads and later starts. They are stored in the compile cache of Node.js, which
// is separate for each user and each version of Node.js.
import { hash, randomUUID } from 'node:crypto'
import { readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import module from 'node:module'
import { join } from 'node:path'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { packageVersion } from '../../version.ts'

const folderKey = 'troupe:loader-cache'

export function digestOf(text: string): string {
  return hash('sha256', text)
}

/** Changes when the file is written, created or deleted. */
export function fileStamp(file: string): string {
  const stats = statSync(file, { throwIfNoEntry: false })
  return stats === undefined ? 'missing' : `${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}`
}

export function readCache(key: string): unknown {
  const entry = entryOf(key)
  try {
    return entry === undefined ? undefined : JSON.parse(readFileSync(entry, 'utf8'))
  } catch {
    return undefined
  }
}

export function writeCache(key: string, value: unknown): void {
  const entry = entryOf(key)
  if (entry === undefined) return
  const draft = `${entry}.${randomUUID()}`
  try {
    writeFileSync(draft, JSON.stringify(value), { mode: 0o600 })
    renameSync(draft, entry)
  } catch {
    // Without the entry, the next start computes the value again.
  }
}

/**
 * Makes new workers use this thread's entries. Node.js names its cache folder after the flags of V8, which a service
 * changes after its start, so a later worker would otherwise get another folder and compile every file again.
 */
export function shareCacheWithWorkers(): void {
  const folder = cacheFolder()
  if (folder !== undefined) setEnvironmentData(folderKey, folder)
}

function cacheFolder(): string | undefined {
  if (module.getCompileCacheDir() === undefined) module.enableCompileCache()
  return (getEnvironmentData(folderKey) as string | undefined) ?? module.getCompileCacheDir()
}

function entryOf(key: string): string | undefined {
  const folder = cacheFolder()
  return folder && join(folder, `troupe-${digestOf(`${packageVersion()} ${key}`)}.json`)
}
