// Reads whole files and folders from a durable disk.
import { diskErrorKindOf } from './disk-fault.ts'
import type { DurableDisk } from './disk.ts'

/** Reads a file up to its end, or only its first `bytesMax` bytes. */
export async function readBytes(disk: DurableDisk, path: string, bytesMax?: number): Promise<Buffer> {
  const file = await disk.open(path, 'read')
  try {
    const bytes = Buffer.alloc(bytesMax ?? (await file.size()))
    return bytes.subarray(0, await file.read(bytes, 0))
  } finally {
    await file.close()
  }
}

/** For `catch`: rethrows every error except that of a missing file or folder. */
export function ignoreMissing(error: unknown): undefined {
  if (diskErrorKindOf(error) !== 'missing') throw error
}
