// Lists a log's segments from file names and headers.
import { decodeSegmentHeader, identityMarks } from './segment-header.ts'
import { formatVersion, segmentHeaderBytes, segmentNumber } from './layout.ts'
import { foreign, newer } from './log-faults.ts'
import type { DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { LogIdentity, SegmentHeader } from './segment-header.ts'

export interface FoundSegment {
  readonly number: number
  readonly file: string
  readonly size: number
  /** Undefined if the header is invalid or does not match the file name. */
  readonly header: SegmentHeader | undefined
}

/** Suffix of compaction's temporary files, which are safe to delete. */
export const unfinishedSuffix = '.new'

/**
 * Returns segments in numeric order.
 * @param own the expected identity; undefined skips the check
 * @throws {Fault} `journal-newer` `journal-foreign` `disk-failed`
 */
export async function listSegments(
  disk: DurableDisk,
  folder: string,
  own: LogIdentity | undefined,
): Promise<FoundSegment[]> {
  const found: FoundSegment[] = []
  for (const file of await disk.names(folder)) {
    const number = segmentNumber(file)
    if (number === undefined) continue
    const { size, header } = await readHead(disk, `${folder}/${file}`)
    if (header !== undefined) checkHeader(`${folder}/${file}`, header, own)
    found.push({ number, file, size, header: header?.number === number ? header : undefined })
  }
  return found.toSorted((one, other) => one.number - other.number)
}

/** Segments that an interrupted compaction merged but did not delete. */
export function supersededSegments(found: readonly FoundSegment[]): FoundSegment[] {
  let last = 0
  return found.filter(({ number, header }) => {
    if (number <= last) return true
    last = header?.lastNumber ?? number
    return false
  })
}

async function readHead(
  disk: DurableDisk,
  path: string,
): Promise<{ size: number; header: SegmentHeader | undefined }> {
  const file = await disk.open(path, 'read')
  try {
    const bytes = Buffer.alloc(segmentHeaderBytes)
    const read = await file.read(bytes, 0)
    return { size: await file.size(), header: decodeSegmentHeader(bytes.subarray(0, read)) }
  } finally {
    await file.close()
  }
}

function checkHeader(file: string, header: SegmentHeader, own: LogIdentity | undefined): void {
  if (header.version > formatVersion) throw newer(file, header.version, formatVersion)
  if (own === undefined) return
  const { clusterMark, nodeMark } = identityMarks(own)
  if (header.clusterMark !== clusterMark || header.nodeMark !== nodeMark) throw foreign(file, own, {})
}

/** The header is synced before any frame, so a last segment without one has no records. */
export function isUninitialized({ header, size }: FoundSegment): boolean {
  return header === undefined && size <= segmentHeaderBytes
}
