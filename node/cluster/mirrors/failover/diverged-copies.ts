// Saves a diverging copy as a journal export before it is reset.
import { endText, exportFormat, headText, recordText } from '../../../journal/import-export/export-line.ts'
import { ExportWriter } from '../../../journal/import-export/export-file.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { recordsOf } from '../../../../runtime/durable/state/records-of.ts'
import { textHash } from '../../../../runtime/cluster/placement/text-hash.ts'
import type { DurableDisk } from '../../../../runtime/contracts/disk.ts'
import type { JournalAdminContext } from '../../../journal/maintenance/admin-context.ts'

/** Characters of an actor's path that appear in the file name. */
const nameLength = 80

export interface DivergedCopiesDeps extends Pick<JournalAdminContext, 'journal' | 'codec' | 'clock'> {
  readonly disk: DurableDisk
  readonly folder: string
  readonly node: string
}

/** @returns the file, which is durable @throws {Fault} `file-unwritable` `disk-failed` */
export async function saveDivergedCopy(deps: DivergedCopiesDeps, id: string): Promise<string> {
  const { disk, folder, journal, clock, node } = deps
  const file = `${folder}/${namePrefix(id)}${Math.floor(clock.wall())}.jsonl`
  await disk.makeFolder(folder)
  const writer = await ExportWriter.create(disk, file)
  try {
    const at = new Date(clock.wall()).toISOString()
    await writer.write(
      headText({ format: exportFormat, node, cluster: null, at, tip: journal.tip, actors: id }),
    )
    const records = await writeRecords(deps, id, writer)
    await writer.write(endText({ records, ...writer.sum }))
    await writer.finish()
  } catch (error) {
    await writer.discard()
    throw error
  }
  await disk.syncFolder(folder)
  return file
}

/** Deletes all saved copies of these actors. @throws {Fault} `disk-failed` */
export async function removeDivergedCopies(
  { disk, folder }: Pick<DivergedCopiesDeps, 'disk' | 'folder'>,
  ids: readonly string[],
): Promise<void> {
  await disk.makeFolder(folder)
  const prefixes = ids.map(namePrefix)
  for (const name of await disk.names(folder))
    if (prefixes.some((prefix) => name.startsWith(prefix))) await disk.remove(`${folder}/${name}`)
  await disk.syncFolder(folder)
}

function namePrefix(id: string): string {
  return `${id.replaceAll(/[^\w.-]/g, '_').slice(0, nameLength)}-${textHash(id).toString(16)}-`
}

/** Of a damaged copy, writes the part that is readable. */
async function writeRecords(
  { journal, codec }: DivergedCopiesDeps,
  id: string,
  writer: ExportWriter,
): Promise<number> {
  let count = 0
  try {
    for await (const record of recordsOf(journal, id, 1)) {
      await writer.write(recordText(record, codec))
      count++
    }
  } catch (error) {
    if (!Fault.is(error) || error.code !== 'journal-damaged') throw error
  }
  return count
}
