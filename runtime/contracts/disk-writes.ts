// Writes a whole buffer, continuing after short writes.
import { invariant } from '../../../runtime/invariant.ts'
import type { DiskFile } from '../../../runtime/contracts/disk.ts'

export async function writeAll(file: DiskFile, bytes: Uint8Array, offset: number): Promise<void> {
  let done = 0
  while (done < bytes.length) {
    const written = await file.write(done === 0 ? bytes : bytes.subarray(done), offset + done)
    invariant(written > 0, 'A disk write made no progress')
    done += written
  }
}
