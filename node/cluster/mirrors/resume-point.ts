// Decides where replication resumes, given the copy's last record.

import { numberingSpan } from '../../../runtime/contracts/journal.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'

/** Sequence number and epoch together identify a record. */
export interface Mark {
  readonly seq: number
  readonly epoch: number
}

/** The owner's log. */
export interface PrimaryLog {
  /** Numbers of the first record that is kept and of the last; 0 if there is none. */
  readonly firstSeq: number
  readonly seq: number
  /** The epoch of its own record with that number; undefined if it has none. */
  epochAt(seq: number): Promise<number | undefined>
}

export interface ResumePoint {
  /** Offset from the owner's sequence numbers to the copy's. */
  readonly shift: number
  /** The copy's last record, in the owner's numbering. */
  readonly sent: number
  /** Whether the copy must be reset first. */
  readonly isAnew: boolean
}

/** @param there the copy's last record; `seq` is 0 if it is empty */
export async function resumePoint(there: Mark, original: PrimaryLog): Promise<ResumePoint> {
  const { firstSeq, seq } = original
  if (there.seq === 0 && firstSeq <= 1) return { shift: 0, sent: 0, isAnew: false }
  const same = positionIn(original, there)
  if (same >= firstSeq && same <= seq && (await original.epochAt(same)) === there.epoch)
    return { shift: there.seq - same, sent: same, isAnew: false }
  const sent = Math.max(0, firstSeq - 1)
  // The `end` record precedes the first record sent, and must be numbered above all existing ones.
  const spans = Math.floor(Math.max(0, there.seq - sent) / numberingSpan) + (there.seq >= sent ? 1 : 0)
  return { shift: spans * numberingSpan, sent, isAnew: true }
}

/** The copy's last sequence number in the owner's numbering. */
export function positionIn({ seq }: Pick<PrimaryLog, 'seq'>, there: Mark): number {
  return seq - (seq % numberingSpan) + (there.seq % numberingSpan)
}

/**
 * Whether a copy that must be reset is known to have a record that the owner never had. A copy that is only
 * behind cannot be compared once a later state has replaced its last record.
 * @param own the owner's record at the copy's position, if that is still kept
 */
export function hasDiverged(
  there: Mark,
  original: Pick<PrimaryLog, 'seq'>,
  own: Pick<JournalRecord, 'kind' | 'epoch'> | undefined,
): boolean {
  const position = positionIn(original, there)
  if (position > original.seq) return true
  // A reset writes an `end` in the place of the replaced record, but with the epoch of the following one.
  if (own?.kind === 'end' && position < original.seq) return there.epoch > own.epoch
  return own !== undefined && own.epoch !== there.epoch
}

/** How recent a copy is: the last writer's epoch and the record count. */
export interface ReplicaVersion {
  readonly epoch: number
  readonly records: number
}

export function versionOf({ epoch, seq }: Mark): ReplicaVersion {
  return { epoch, records: seq % numberingSpan }
}

/** As in Raft, the newer copy has all acknowledged records of the older: each writer starts with all of them. */
export function isNewer(one: ReplicaVersion, other: ReplicaVersion): boolean {
  return one.epoch > other.epoch || (one.epoch === other.epoch && one.records > other.records)
}
