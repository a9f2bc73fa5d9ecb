// Decides where replication resumes, given the replica's last record.

import { numberingSpan } from '../../runtime/contracts/journal.ts'

/** Sequence number and epoch together identify a record. */
export interface Mark {
  readonly seq: number
  readonly epoch: number
}

/** The primary's log. */
export interface PrimaryLog {
  /** Numbers of the first record that is kept and of the last; 0 if there is none. */
  readonly firstSeq: number
  readonly seq: number
  /** The epoch of its own record with that number; undefined if it has none. */
  epochAt(seq: number): Promise<number | undefined>
}

export interface ResumePoint {
  /** Offset from primary to replica sequence numbers. */
  readonly shift: number
  /** The last primary sequence number that the replica has. */
  readonly sent: number
  /** Whether the replica must be reset first. */
  readonly isAnew: boolean
}

/** @param there the replica's last record; `seq` is 0 if it is empty */
export async function resumePoint(there: Mark, original: PrimaryLog): Promise<ResumePoint> {
  const { firstSeq, seq } = original
  if (there.seq === 0 && firstSeq <= 1) return { shift: 0, sent: 0, isAnew: false }
  const same = seq - (seq % numberingSpan) + (there.seq % numberingSpan)
  if (same >= firstSeq && same <= seq && (await original.epochAt(same)) === there.epoch)
    return { shift: there.seq - same, sent: same, isAnew: false }
  const sent = Math.max(0, firstSeq - 1)
  // The `end` record precedes the first record sent, and must be numbered above all existing ones.
  const spans = Math.floor(Math.max(0, there.seq - sent) / numberingSpan) + (there.seq >= sent ? 1 : 0)
  return { shift: spans * numberingSpan, sent, isAnew: true }
}
