// Marks a journal's folder during an offline import. An actor with only its first records would repeat finished work.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { ignoreMissing } from '../../../runtime/contracts/disk-reads.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'

const markerName = 'import.unfinished'

/** Runs an import. The mark stays if the import is interrupted, or fails after it has added records. */
export async function whileMarked<T>(
  {
    disk,
    folder,
    journal,
  }: { readonly disk: DurableDisk; readonly folder: string; readonly journal: Journal },
  work: () => Promise<T>,
): Promise<T> {
  const [wasMarked, tip] = [await isMarked(disk, folder), journal.tip]
  const marker = `${folder}/${markerName}`
  const unmark = (): Promise<void> => disk.remove(marker).then(() => disk.syncFolder(folder))
  if (!wasMarked) {
    await (await disk.open(marker, 'create')).close()
    await disk.syncFolder(folder)
  }
  const result = await work().catch(async (error: unknown) => {
    const isCancelled = Fault.is(error) && error.code === 'command-cancelled'
    if (!wasMarked && !isCancelled && journal.tip === tip) await unmark()
    throw error
  })
  await unmark()
  return result
}

/** @throws {Fault} `folder-occupied` */
export async function requireFinishedImport(disk: DurableDisk, folder: string): Promise<void> {
  if (!(await isMarked(disk, folder))) return
  throw new Fault(
    'folder-occupied',
    `Cannot use the journal in "${escapeText(folder, 300)}": an import into it has not finished`,
    {
      hint: `Run the same "troupe journal import" again. To accept actors that lack their later records, delete the file "${markerName}".`,
    },
  )
}

async function isMarked(disk: DurableDisk, folder: string): Promise<boolean> {
  return (await disk.names(folder).catch(ignoreMissing))?.includes(markerName) === true
}
