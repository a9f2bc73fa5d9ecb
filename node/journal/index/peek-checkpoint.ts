// Reads the checkpoint of an index without opening LevelDB, which would lock the folder and change its files.
import { decodeCheckpoint, encodeCheckpoint, nothingIndexed } from './checkpoint.ts'
import { levelLogNames } from './level-log.ts'
import { ignoreMissing } from '../../../runtime/contracts/disk-reads.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { Checkpoint } from './checkpoint.ts'

/**
 * The checkpoint is the last value of its batch, so it normally ends LevelDB's write-ahead log.
 * @returns undefined if the last bytes there fail the checksum, for example during a write
 */
export async function peekCheckpoint(disk: DurableDisk, folder: string): Promise<Checkpoint | undefined> {
  const name = (await levelLogNames(disk, folder)).at(-1)
  if (name === undefined) return undefined
  const file = await disk.open(`${folder}/${name}`, 'read').catch(ignoreMissing)
  if (file === undefined) return undefined
  try {
    const value = new Uint8Array(encodeCheckpoint(nothingIndexed).length)
    await file.read(value, Math.max(0, (await file.size()) - value.length))
    return decodeCheckpoint(value)
  } finally {
    await file.close()
  }
}
