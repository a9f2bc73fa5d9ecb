// The head: the index's summary of one actor's records. A "whole" is a sequenced record that holds the full state.
import { writeChecksum, checksumBytes, verifyChecksum } from './checksum.ts'
import { isPlaceholder } from '../log/stored-record.ts'
import type { JournalHead, RecordKind } from '../../../runtime/contracts/journal.ts'
import type { StoredRecord } from '../log/stored-record.ts'
import type { WholeKind } from './keys.ts'

/** Snapshots of an actor that are kept: the newest, and the one before it in case that is damaged. */
export const snapshotsKeptMax = 2

export interface Head {
  /** Number of the first record that is kept, and of the last; 0 if there is none. */
  firstSeq: number
  seq: number
  epoch: number
  atMs: number
  /** Sequence number of the newest full-state record or snapshot; 0 if none. */
  snapshotSeq: number
  snapshotKind: WholeKind
  /** Likewise for the one before it. Older snapshots are dropped. */
  previousSeq: number
  previousKind: WholeKind
  isEnded: boolean
  wakeMs: number
  /** Position of the record that set `wakeMs`. */
  wakePosition: number
  /** Records before this number are dropped. */
  floor: number
  /** Highest `keepFrom` requested by the owner, and the position of that record. */
  keepFrom: number
  keepPosition: number
  /** Log position of the last record. */
  position: number
  /** Sequence number and position of the record after a gap that no full state covers; 0 if none. */
  brokenSeq: number
  brokenPosition: number
  /** Pages in the table, the number at which the second and the last begin, and the bytes of the last. */
  pages: number
  secondPage: number
  lastPage: number
  lastPageBytes: number
  /** Wholes and snapshots in the table, and the lowest number of them. */
  wholes: number
  oldestWhole: number
  /** Bytes in the log, about: of the numbered records that are kept, of the newest snapshot and of the one before it. */
  numberedBytes: number
  snapshotBytes: number
  previousBytes: number
}

const numbers = [
  'firstSeq',
  'seq',
  'epoch',
  'atMs',
  'snapshotSeq',
  'previousSeq',
  'wakeMs',
  'wakePosition',
  'floor',
  'keepFrom',
  'keepPosition',
  'position',
  'brokenSeq',
  'brokenPosition',
  'pages',
  'secondPage',
  'lastPage',
  'lastPageBytes',
  'wholes',
  'oldestWhole',
  'numberedBytes',
  'snapshotBytes',
  'previousBytes',
] as const satisfies readonly (keyof Head)[]

const headBytes = checksumBytes + 1 + numbers.length * 8

export function newHead(): Head {
  return {
    firstSeq: 0,
    seq: 0,
    epoch: 0,
    atMs: 0,
    snapshotSeq: 0,
    snapshotKind: 'whole',
    previousSeq: 0,
    previousKind: 'whole',
    isEnded: false,
    wakeMs: Infinity,
    wakePosition: 0,
    floor: 0,
    keepFrom: 0,
    keepPosition: 0,
    position: 0,
    brokenSeq: 0,
    brokenPosition: 0,
    pages: 0,
    secondPage: 0,
    lastPage: 0,
    lastPageBytes: 0,
    wholes: 0,
    oldestWhole: 0,
    numberedBytes: 0,
    snapshotBytes: 0,
    previousBytes: 0,
  }
}

export function encodeHead(head: Head): Uint8Array {
  const value = Buffer.allocUnsafe(headBytes)
  value[checksumBytes] =
    (head.isEnded ? 1 : 0) |
    (head.snapshotKind === 'snapshot' ? 2 : 0) |
    (head.previousKind === 'snapshot' ? 4 : 0)
  let offset = checksumBytes + 1
  for (const name of numbers) offset = value.writeDoubleBE(head[name], offset)
  return writeChecksum(value)
}

/** Returns undefined if the value is corrupt. */
export function decodeHead(value: Uint8Array): Head | undefined {
  const bytes = verifyChecksum(value)
  if (bytes?.length !== headBytes) return undefined
  const flags = bytes[checksumBytes] ?? 0
  const head = newHead()
  head.isEnded = (flags & 1) !== 0
  head.snapshotKind = (flags & 2) === 0 ? 'whole' : 'snapshot'
  head.previousKind = (flags & 4) === 0 ? 'whole' : 'snapshot'
  let offset = checksumBytes + 1
  for (const name of numbers) {
    head[name] = bytes.readDoubleBE(offset)
    offset += 8
  }
  return head
}

/**
 * Applies a record to a head, leaving page bookkeeping to the index writer.
 * @returns the count of sequence numbers missing before it
 */
export function advance(head: Head, record: StoredRecord): number {
  const { kind, seq } = record
  if (kind !== 'snapshot' && seq <= head.seq) return 0
  // A replica that resets skips sequence numbers deliberately.
  const isJump = kind === 'end' && record.isCopy === true
  const missing = isJump ? 0 : Math.max(0, seq - head.seq - (kind === 'snapshot' ? 0 : 1))
  if (head.position === 0) head.firstSeq = seq
  // A record after a damaged part of the log shows that the actor has lost nothing there. A mere bound does not.
  if (head.position === 0 || record.keepFrom === undefined || !isPlaceholder(record))
    head.position = record.position
  head.epoch = Math.max(head.epoch, record.epoch)
  head.atMs = record.atMs
  if (kind === 'commit' && missing > 0) [head.brokenSeq, head.brokenPosition] = [seq, record.position]
  head.seq = Math.max(head.seq, seq)
  if (kind === 'end') end(head, seq)
  else {
    head.isEnded &&= kind === 'snapshot'
    if (kind !== 'commit') whole(head, seq, kind)
    if (record.wakeMs !== undefined) [head.wakeMs, head.wakePosition] = [record.wakeMs, record.position]
    if ((record.keepFrom ?? 0) > head.keepFrom)
      [head.keepFrom, head.keepPosition] = [record.keepFrom ?? 0, record.position]
    // Never drop the record that recovery starts from. Using only maxima makes a compacted log yield the same floor.
    head.floor = Math.max(head.floor, Math.min(head.keepFrom, head.snapshotSeq))
    if (head.previousSeq < head.floor) head.previousSeq = 0
  }
  head.firstSeq = Math.max(head.firstSeq, head.floor)
  return missing
}

/**
 * Whether a record is obsolete. Unlike snapshots, full-state records are sequenced, so dropping one above the floor
 * would leave a gap.
 */
export function isSuperseded(
  { floor, previousSeq }: Pick<Head, 'floor' | 'previousSeq'>,
  kind: RecordKind,
  seq: number,
): boolean {
  return seq < floor || (kind === 'snapshot' && seq < previousSeq)
}

/** Where recovery begins to read commits. */
export function firstCommit(head: Head): number {
  return Math.max(head.snapshotSeq, head.snapshotSeq === 0 ? head.floor : 0) + 1
}

export function journalHead(id: string, head: Head, claimedEpoch: number): JournalHead {
  const { firstSeq, seq, epoch, atMs, snapshotSeq, isEnded, wakeMs } = head
  return { id, firstSeq, seq, epoch: Math.max(epoch, claimedEpoch), atMs, snapshotSeq, isEnded, wakeMs }
}

function end(head: Head, seq: number): void {
  head.isEnded = true
  head.snapshotSeq = head.previousSeq = 0
  head.wakeMs = Infinity
  // Retain this record, or an older wake time would apply again after a rebuild.
  if (head.wakePosition > 0) head.wakePosition = head.position
  head.floor = seq
  head.keepFrom = head.keepPosition = 0
  head.brokenSeq = head.brokenPosition = 0
}

function whole(head: Head, seq: number, kind: WholeKind): void {
  if (seq < head.floor) return
  if (seq < head.snapshotSeq) {
    if (seq >= head.previousSeq) [head.previousSeq, head.previousKind] = [seq, kind]
    return
  }
  if (seq > head.snapshotSeq && head.snapshotSeq > 0)
    [head.previousSeq, head.previousKind] = [head.snapshotSeq, head.snapshotKind]
  head.snapshotSeq = seq
  head.snapshotKind = kind
  if (seq >= head.brokenSeq - 1) head.brokenSeq = head.brokenPosition = 0
}
