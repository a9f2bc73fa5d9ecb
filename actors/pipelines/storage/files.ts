// Durable, atomic file replacement.
import { randomUUID } from 'node:crypto'
import { constants } from 'node:fs'
import { chmod, copyFile, link, mkdir, open, rename, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'

/**
 * Readers see the old or the new content of `target`, also after a crash.
 * @param mayLink share the storage of `source`, if neither file will be changed in place
 */
export async function publishFile(source: string, target: string, mayLink = false): Promise<void> {
  const folder = dirname(target)
  await mkdir(folder, { recursive: true })
  const temporary = join(folder, `.${randomUUID()}.tmp`)
  const copy = (): Promise<void> => copyFile(source, temporary, constants.COPYFILE_FICLONE)
  try {
    await (mayLink ? link(source, temporary).catch(copy) : copy())
    await sync(temporary, 'r+')
    const existing = await stat(target).catch(() => undefined)
    if (existing?.isFile() === true) await chmod(temporary, existing.mode)
    await rename(temporary, target)
  } finally {
    await rm(temporary, { force: true })
  }
  if (process.platform !== 'win32') await sync(folder, 'r')
}

async function sync(path: string, flags: string): Promise<void> {
  await using handle = await open(path, flags)
  await handle.sync()
}
