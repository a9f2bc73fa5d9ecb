// Validates an export file and imports its records.
import { cancelledFault } from '../../../runtime/time/timeout.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { tryParseJson } from '../../platform/json/parse-json.ts'
import { ExportReader } from './export-file.ts'
import { parseLine } from './export-line.ts'
import { Importer } from './importer.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { JournalAdminContext } from '../maintenance/admin-context.ts'
import type { ExportEnd, ExportHead } from './export-line.ts'
import type { ProgressOptions } from './journal-export.ts'

const cancelCheckLines = 256
/** The file is read twice. Validating it takes about this share of the time. */
const validationShare = 0.1

export interface Imported {
  readonly file: string
  /** Records that were added. */
  readonly records: number
  /** Records already present from an earlier import. */
  readonly present: number
  /** Unrecoverable records whose predecessor is not in the file. */
  readonly loose: number
  /** Actors to which some were added, and how many of them begin with another number than in the file. */
  readonly actors: number
  readonly renumbered: number
}

/**
 * Imports a file after validating all of it. Running it again resumes an interrupted import.
 * @throws {Fault} `file-unreadable` `export-malformed` `export-cut` `export-newer` `command-cancelled`
 * @throws {Fault} `import-refused` an actor is running, or has other records; what came before it in the file has been
 * added
 */
export async function importJournal(
  journalAdmin: JournalAdminContext,
  disk: DurableDisk,
  file: string,
  options: ProgressOptions,
): Promise<Imported> {
  await using reader = await ExportReader.open(disk, file)
  await check(reader, options)
  const importer = new Importer(journalAdmin)
  try {
    await restore(reader, importer, options)
  } finally {
    importer.release()
  }
  return { file, ...importer.counts }
}

/** The first line of an export. @throws {Fault} `file-unreadable` `export-malformed` `export-cut` `export-newer` */
export async function exportHead(disk: DurableDisk, file: string): Promise<ExportHead> {
  await using reader = await ExportReader.open(disk, file)
  for await (const { text, number } of reader.lines()) {
    const line = parseLine(text, number)
    if (line.is === 'head') return line.head
    break
  }
  throw truncated('its first line is missing')
}

/**
 * Validates the whole file.
 * @throws {Fault} `export-cut` `export-malformed` `export-newer`
 */
async function check(reader: ExportReader, { signal, progress }: ProgressOptions): Promise<void> {
  let end: ExportEnd | undefined
  let records = 0
  let lines = 0
  for await (const { text, number, crc, end: bytes, isEnded } of reader.lines()) {
    if (end !== undefined) throw truncated(`line ${number} follows the end marker`)
    // A partial line means truncation; do not parse it.
    if (!isEnded && tryParseJson(text) === undefined) throw truncated(`line ${number} is not whole`)
    const line = parseLine(text, number)
    if ((line.is === 'head') !== (lines++ === 0)) throw truncated(`line ${number} is not where it belongs`)
    if (line.is === 'record') records++
    if (line.is === 'end') {
      end = line.end
      if (end.lines !== lines - 1 || end.records !== records || end.crc32 !== crc) {
        throw truncated(
          `its last line declares ${end.lines} lines with the checksum ${end.crc32}, and there are ${lines - 1} with ${crc}`,
        )
      }
    }
    if (number % cancelCheckLines > 0) continue
    if (signal.aborted) throw cancelledFault()
    progress?.(Math.floor(validationShare * bytes), reader.bytes)
  }
  if (end === undefined) throw truncated('its last line is missing')
}

async function restore(
  reader: ExportReader,
  importer: Importer,
  { signal, progress }: ProgressOptions,
): Promise<void> {
  for await (const { text, number, end } of reader.lines()) {
    const line = parseLine(text, number)
    if (line.is === 'wake') importer.wake(line.id, line.wakeMs)
    if (line.is === 'record') await importer.take(line.record, { text, number })
    if (number % cancelCheckLines > 0) continue
    if (signal.aborted) throw cancelledFault()
    progress?.(Math.floor(end + validationShare * (reader.bytes - end)), reader.bytes)
  }
  await importer.finish()
}

function truncated(how: string): Fault {
  return new Fault('export-cut', `Cannot import the file: ${how}`, {
    hint: 'Export again, or copy the file again; nothing was imported.',
  })
}
