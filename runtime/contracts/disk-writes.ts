// Writes whole buffers and files to a durable disk.
import { invariant } from '../base/invariant.ts'
import type { DiskFile, DurableDisk } from './disk.ts'

/** Continues after short writes. */
export async function writeAll(file: DiskFile, bytes: Uint8Array, offset: number): Promise<void> {
  let done = 0
  while (done < bytes.length) {
    const written = await file.write(done === 0 ? bytes : bytes.subarray(done), offset + done)
    invariant(written > 0, 'A disk write made no progress')
    done += written
  }
}

/** Creates and syncs a file. Its name is durable only after `syncFolder`. */
export async function createFile(disk: DurableDisk, path: string, bytes: Uint8Array): Promise<void> {
  const file = await disk.open(path, 'create')
  try {
    await writeAll(file, bytes, 0)
    await file.sync()
  } finally {
    await file.close()
  }
}

/** A crash leaves the old content or the new, and perhaps the temporary file, which the next call removes. */
export async function replaceDurably(
  disk: DurableDisk,
  folder: string,
  name: string,
  bytes: Uint8Array,
  temporary: string = `${name}.new`,
): Promise<void> {
  if ((await disk.names(folder)).includes(temporary)) await disk.remove(`${folder}/${temporary}`)
  await createFile(disk, `${folder}/${temporary}`, bytes)
  await disk.rename(`${folder}/${temporary}`, `${folder}/${name}`)
  await disk.syncFolder(folder)
}
