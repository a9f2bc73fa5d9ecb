// Exports a journal as JSON Lines, in log order.
import { cancelledFault } from '../../../runtime/time/timeout.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { actorGlob } from '../actor-glob.ts'
import { actorOfStream } from '../../../runtime/durable/keys/key-archive.ts'
import { ExportWriter } from './export-file.ts'
import { endText, exportFormat, headText, recordText, wakeText } from './export-line.ts'
import { headsBelow } from '../heads-below.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { JournalAdminContext } from '../maintenance/admin-context.ts'

/** Page length: typically 64 KiB, at most 2 GiB. */
export const exportRecordsMax = 128

export interface ExportRequest {
  readonly file: string
  /** A glob of actors; undefined for all. */
  readonly actors: string | undefined
}

export interface Exported {
  readonly file: string
  readonly records: number
  readonly bytes: number
}

/** Cancellation and progress reporting for long operations. */
export interface ProgressOptions {
  readonly signal: AbortSignal
  readonly progress?: ((done: number, all: number) => void) | undefined
}

/**
 * Writes an export, excluding concurrent appends. Deletes the file on failure.
 * @throws {Fault} `file-unwritable` `command-cancelled` and those of the journal
 */
export async function exportJournal(
  journalAdmin: JournalAdminContext,
  disk: DurableDisk,
  request: ExportRequest,
  options: ProgressOptions,
): Promise<Exported> {
  const writer = await ExportWriter.create(disk, request.file)
  try {
    const records = await writeAll(journalAdmin, writer, request, options)
    await writer.write(endText({ records, ...writer.sum }))
    const { bytes } = writer
    await writer.finish()
    return { file: request.file, records, bytes }
  } catch (error) {
    await writer.discard()
    throw error
  }
}

async function writeAll(
  journalAdmin: JournalAdminContext,
  writer: ExportWriter,
  { actors }: ExportRequest,
  { signal, progress }: ProgressOptions,
): Promise<number> {
  const { journal, codec, clock } = journalAdmin
  const { tip } = journal
  const fits = actors === undefined ? () => true : actorGlob(actors)
  // Projection offsets are meaningless in another journal.
  // Projection checkpoints and the list of erasures belong to this node.
  const isWanted = (id: string): boolean => !id.startsWith('$') && fits(actorOfStream(id))
  const at = new Date(clock.wall()).toISOString()
  const { node = null, cluster = null } = journalAdmin
  await writer.write(headText({ format: exportFormat, node, cluster, at, tip, actors: actors ?? null }))
  await writeWakes(journalAdmin, writer, isWanted, signal)
  await writeImmediateWakes(journalAdmin, writer, isWanted, tip)
  let records = 0
  for (let from = 1; from < tip;) {
    if (signal.aborted) throw cancelledFault()
    const page = await journal.feed(from, { countMax: exportRecordsMax })
    invariant(page.next > from, 'The journal feed did not advance')
    for (const record of page.records) {
      if (record.position >= tip || !isWanted(record.id)) continue
      await writer.write(recordText(record, codec))
      records++
    }
    from = page.next
    progress?.(Math.min(from, tip) - 1, tip - 1)
  }
  return records
}

/** Wake times come first, so that the importer can attach them to the records. */
async function writeWakes(
  { journal }: JournalAdminContext,
  writer: ExportWriter,
  isWanted: (id: string) => boolean,
  signal: AbortSignal,
): Promise<void> {
  for await (const { id, wakeMs } of headsBelow(journal)) {
    if (signal.aborted) throw cancelledFault()
    if (wakeMs !== Infinity && isWanted(id)) await writer.write(wakeText(id, wakeMs))
  }
}

/**
 * For actors that appended during the export, the earlier wake time is unknown. Wake them immediately, so that no
 * timer is missed.
 */
async function writeImmediateWakes(
  { journal }: JournalAdminContext,
  writer: ExportWriter,
  isWanted: (id: string) => boolean,
  tip: number,
): Promise<void> {
  const end = journal.tip
  for (let from = tip; from < end;) {
    const page = await journal.feed(from, { countMax: exportRecordsMax })
    const ids = new Set(page.records.map(({ id }) => id))
    for (const id of ids) if (isWanted(id)) await writer.write(wakeText(id, 0))
    invariant(page.next > from, 'The journal feed did not advance')
    from = page.next
  }
}
