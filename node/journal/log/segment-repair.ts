// Checks the segments of an open log, and rewrites a damaged one with records from another source.
import { checkSegment } from './check-segment.ts'
import { CompactedSegment } from './compacted-segment.ts'
import { readRecords } from './frame.ts'
import { groupBytesMax, isCopied, recordHeaderBytes } from './layout.ts'
import { Segment } from './segment.ts'
import { ignoreMissing } from '../../../runtime/contracts/disk-reads.ts'
import type { ReaderDeps } from './log-reader.ts'
import type { TailDeps } from './log-tail.ts'
import type { Frame } from './frame.ts'
import type { StoredRecord } from './stored-record.ts'

export type LogFiles = TailDeps & Pick<ReaderDeps, 'turns'>

/** Returns the records at those positions that are still needed, or undefined if it lacks some. */
export type RecordSupplier = (
  isMissing: (position: number) => boolean,
  fromPosition: number,
) => Promise<readonly StoredRecord[] | undefined>

/** Sets `isDamaged`. @returns the start of each unreadable range */
export async function inspect(
  { disk, folder, segments, turns }: LogFiles,
  segment: Segment,
  take?: (frame: Frame) => unknown,
): Promise<Buffer[]> {
  const remains: Buffer[] = []
  const file = await turns
    .run(async () =>
      segments.includes(segment) ? disk.open(`${folder}/${segment.file}`, 'read') : undefined,
    )
    .catch((error: unknown) => {
      ignoreMissing(error)
      segment.isDamaged = true
    })
  if (file === undefined) return remains
  try {
    const range = { segment: segment.number, from: 0, to: segment.bytes }
    for (const { offset, bytes } of await checkSegment(file, range, take)) {
      const part = Buffer.alloc(Math.min(bytes, groupBytesMax))
      remains.push(part.subarray(0, await file.read(part, offset)))
    }
  } finally {
    await file.close()
  }
  const next = segments[segments.indexOf(segment) + 1]
  segment.isDamaged ||= remains.length > 0 || segment.endPosition < (next?.firstPosition ?? 0)
  return remains
}

/** The new file also covers any files that are missing before `next`. @returns undefined without a good copy */
export async function rewrite(
  deps: LogFiles,
  [segment, next]: readonly [Segment, Segment],
  supply: RecordSupplier,
): Promise<Segment | undefined> {
  const { disk, folder, identity, segments, turns } = deps
  const { number, firstPosition } = segment
  const endPosition = next.firstPosition
  const records = new Map<number, StoredRecord>()
  const copiedEpochs = new Set<number>()
  const remains = await inspect(deps, segment, (frame) => {
    for (const record of readRecords(frame, 0)) {
      if (record.position < endPosition) records.set(record.position, record)
      if (record.isCopy === true) copiedEpochs.add(record.epoch)
    }
  })
  const supplied = await supply(
    (at) => at >= firstPosition && at < endPosition && !records.has(at),
    firstPosition,
  )
  if (supplied === undefined) return undefined
  for (const record of supplied)
    records.set(record.position, {
      ...record,
      isCopy: copyFlagIn(remains, record) ?? copiedEpochs.has(record.epoch),
    })
  const range = new Segment({ number, lastNumber: next.number - 1, firstPosition, endPosition }, 0)
  const made = await CompactedSegment.begin(disk, folder, [range])
  try {
    for (const record of [...records.values()].toSorted((a, b) => a.position - b.position))
      await made.addRecord(record)
    await made.finish(identity, segments[segments.indexOf(segment) - 1])
    await turns.run(async () => segments.splice(segments.indexOf(segment), 1, await made.rename()))
    await disk.syncFolder(folder)
    return range
  } finally {
    await made.discard()
  }
}

/** Only the log says whether a record is a replica. Its header usually survives in the damaged frame. */
function copyFlagIn(remains: readonly Buffer[], { seq, epoch, atMs }: StoredRecord): boolean | undefined {
  const lastFields = Buffer.from(Float64Array.of(seq, epoch, atMs).buffer)
  for (const bytes of remains) {
    const start = bytes.indexOf(lastFields) + lastFields.length - recordHeaderBytes
    if (start >= 0) return (bytes.readUInt8(start + 9) & isCopied) !== 0
  }
  return undefined
}
