// Encodes several records of one actor as a single table value.
import { writeChecksum, checksumBytes, verifyChecksum } from './checksum.ts'
import { asBuffer } from './keys.ts'
import type { JournalRecord, RecordKind } from '../../../runtime/contracts/journal.ts'

const kinds: readonly RecordKind[] = ['commit', 'whole', 'snapshot', 'end']
const noTags: readonly string[] = []

/** Checksum, first and last sequence number. */
const pageHeadBytes: number = checksumBytes + 16
/** Position, number, epoch, time, kind, tags, length of the body. */
const recordHeadBytes = 38

export function bytesInPage({ tags, body }: JournalRecord): number {
  let bytes = recordHeadBytes + body.byteLength
  for (const tag of tags) bytes += 2 + Buffer.byteLength(tag)
  return bytes
}

/**
 * @param records at least one
 * @param bytes what they take, each as `bytesInPage` says
 * @param earlier a sound page whose records come first
 */
export function encodePage(records: readonly JournalRecord[], bytes: number, earlier?: Buffer): Uint8Array {
  let offset = earlier?.length ?? pageHeadBytes
  const page = Buffer.allocUnsafe(offset + bytes)
  const view = new DataView(page.buffer, page.byteOffset, page.byteLength)
  if (earlier === undefined) view.setFloat64(checksumBytes, records[0]?.seq ?? 0)
  else page.set(earlier)
  view.setFloat64(checksumBytes + 8, records.at(-1)?.seq ?? 0)
  for (const record of records) offset = writeRecord(page, view, offset, record)
  return writeChecksum(page)
}

/** Returns undefined if the page is corrupt. */
export function verifyPage(value: Uint8Array): Buffer | undefined {
  return value.length < pageHeadBytes ? undefined : verifyChecksum(value)
}

export function firstSeqOf(page: Uint8Array): number {
  return new DataView(page.buffer, page.byteOffset).getFloat64(checksumBytes)
}

/** The page without the records before a number; undefined if none is left. */
export function trimPage(page: Buffer, fromSeq: number): Buffer | undefined {
  if (firstSeqOf(page) >= fromSeq) return page
  const kept = decodePage(page, '')?.filter(({ seq }) => seq >= fromSeq) ?? []
  const bytes = kept.reduce((sum, record) => sum + bytesInPage(record), 0)
  return kept.length === 0 ? undefined : asBuffer(encodePage(kept, bytes))
}

/** Bodies are views into the page. Returns undefined if it is corrupt. */
export function decodePage(value: Uint8Array, id: string): JournalRecord[] | undefined {
  const page = verifyPage(value)
  if (page === undefined) return undefined
  const view = new DataView(page.buffer, page.byteOffset, page.byteLength)
  const records: JournalRecord[] = []
  let offset = pageHeadBytes
  while (offset < page.length) {
    const bodyAt = offset + recordHeadBytes
    const tagCount = view.getUint8(offset + 33)
    const [tags, start] = tagCount === 0 ? [noTags, bodyAt] : readTags(page, bodyAt, tagCount)
    const end = start + view.getUint32(offset + 34)
    records.push({
      position: view.getFloat64(offset),
      id,
      seq: view.getFloat64(offset + 8),
      epoch: view.getFloat64(offset + 16),
      kind: kinds[view.getUint8(offset + 32)] ?? 'commit',
      atMs: view.getFloat64(offset + 24),
      tags,
      body: page.subarray(start, end),
    })
    offset = end
  }
  const isWhole =
    records[0]?.seq === view.getFloat64(checksumBytes) &&
    records.at(-1)?.seq === view.getFloat64(checksumBytes + 8)
  return isWhole ? records : undefined
}

function writeRecord(page: Buffer, view: DataView, offset: number, record: JournalRecord): number {
  view.setFloat64(offset, record.position)
  view.setFloat64(offset + 8, record.seq)
  view.setFloat64(offset + 16, record.epoch)
  view.setFloat64(offset + 24, record.atMs)
  view.setUint8(offset + 32, kinds.indexOf(record.kind))
  view.setUint8(offset + 33, record.tags.length)
  // Read once: `body` may be an allocating getter.
  const { body } = record
  view.setUint32(offset + 34, body.byteLength)
  let at = offset + recordHeadBytes
  for (const tag of record.tags) {
    const bytes = page.write(tag, at + 2)
    view.setUint16(at, bytes)
    at += 2 + bytes
  }
  page.set(body, at)
  return at + body.byteLength
}

function readTags(page: Buffer, at: number, count: number): readonly [tags: readonly string[], end: number] {
  const tags: string[] = []
  let offset = at
  for (let read = 0; read < count; read++) {
    const end = offset + 2 + page.readUInt16BE(offset)
    tags.push(page.toString('utf8', offset + 2, end))
    offset = end
  }
  return [tags, offset]
}
