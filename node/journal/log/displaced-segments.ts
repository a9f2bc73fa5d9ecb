// Replaces a segment that a reader has open, on Windows. Windows refuses to rename over such a file, but lets it be
// renamed and deleted. So the old segment moves to `NAME.N.old` first, and opening the log undoes a half-finished swap.
import { segmentNumber } from './layout.ts'
import { diskErrorKindOf } from '../../../runtime/contracts/disk-fault.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'

/** Renames `from` to the segment `name`. Returns the path of the old segment if the caller still has to delete it. */
export async function replaceSegment(
  disk: DurableDisk,
  folder: string,
  from: string,
  name: string,
): Promise<string | undefined> {
  const path = `${folder}/${name}`
  try {
    await disk.rename(from, path)
    return undefined
  } catch (error) {
    if (diskErrorKindOf(error) !== 'forbidden') throw error
  }
  // A deleted file can keep its name until its last reader closes it.
  const [latest] = displacedAmong(await disk.names(folder))
  const displaced = `${path}.${(latest?.count ?? 0) + 1}.old`
  await disk.rename(path, displaced)
  try {
    await disk.rename(from, path)
  } catch (error) {
    await disk.rename(displaced, path)
    throw error
  }
  return displaced
}

/** Puts a displaced segment back if a crash left nothing in its place, and otherwise deletes it. */
export async function recoverDisplaced(disk: DurableDisk, folder: string): Promise<void> {
  const names = await disk.names(folder)
  const present = new Set(names)
  for (const { file, segment } of displacedAmong(names)) {
    if (present.has(segment)) await disk.remove(`${folder}/${file}`)
    else await disk.rename(`${folder}/${file}`, `${folder}/${segment}`)
    present.add(segment)
    await disk.syncFolder(folder)
  }
}

/** The latest comes first. */
function displacedAmong(names: readonly string[]): { file: string; segment: string; count: number }[] {
  return names
    .flatMap((file) => {
      const [, segment = '', count] = /^(.+)\.(\d+)\.old$/.exec(file) ?? []
      return segmentNumber(segment) === undefined ? [] : { file, segment, count: Number(count) }
    })
    .toSorted((a, b) => b.count - a.count)
}
