// Estimates an actor's obsolete log bytes, which determine when to compact.
import { isSuperseded } from './head.ts'
import type { Head } from './head.ts'
import type { RecordKind } from '../../../runtime/contracts/journal.ts'

export interface RecordSize {
  readonly seq: number
  readonly kind: RecordKind
  readonly logBytes: number
}

/**
 * Updates the byte counts in a head. Stored records are assumed equal in size to avoid reading them.
 * @returns bytes that became droppable
 */
export function updateByteEstimates(old: Head, head: Head, records: readonly RecordSize[]): number {
  const before = old.numberedBytes
  const kept = before * (1 - droppedShare(old, head.floor))
  const numbered = { kept, dropped: before - kept }
  const snapshots = new Map<number, number>()
  let all = old.snapshotBytes + old.previousBytes
  if (old.snapshotBytes > 0) snapshots.set(old.snapshotSeq, old.snapshotBytes)
  if (old.previousBytes > 0) snapshots.set(old.previousSeq, old.previousBytes)
  for (const { seq, kind, logBytes } of records) {
    if (kind === 'snapshot') {
      all += logBytes
      snapshots.set(seq, logBytes)
    } else numbered[isSuperseded(head, kind, seq) ? 'dropped' : 'kept'] += logBytes
  }
  head.numberedBytes = numbered.kept
  head.snapshotBytes = head.snapshotSeq > 0 ? (snapshots.get(head.snapshotSeq) ?? 0) : 0
  head.previousBytes = head.previousSeq > 0 ? (snapshots.get(head.previousSeq) ?? 0) : 0
  return numbered.dropped + all - head.snapshotBytes - head.previousBytes
}

/** Fraction of the retained sequenced records below `floor`. */
function droppedShare({ firstSeq, seq }: Head, floor: number): number {
  if (floor <= firstSeq) return 0
  return Math.min(1, (floor - firstSeq) / (seq - firstSeq + 1))
}
