// Tests whether a file exists on a `DurableDisk`.
import { diskErrorKindOf } from '../../runtime/contracts/disk-fault.ts'
import type { DurableDisk } from '../../runtime/contracts/disk.ts'

/** @throws {Fault} `disk-failed` if that cannot be determined */
export async function exists(disk: DurableDisk, path: string): Promise<boolean> {
  try {
    const file = await disk.open(path, 'read')
    await file.close()
    return true
  } catch (error) {
    if (diskErrorKindOf(error) === 'missing') return false
    throw error
  }
}
