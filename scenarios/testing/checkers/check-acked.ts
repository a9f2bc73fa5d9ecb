// C-ACKED: acknowledged records are recovered, and rejected ones are not.
import { isSame, describeRecord } from '../history/journal-history.ts'
import { broken, kept } from './verdict.ts'
import type {
  Answered,
  Attempted,
  Claimed,
  JournalHistory,
  HistoryRecord,
} from '../history/journal-history.ts'
import type { Verdict } from './verdict.ts'

/** Guarantee P1: acknowledged ⊆ recovered. Records before the recovery starting point or an end record are exempt. */
export function checkAcked(history: JournalHistory): Verdict {
  const attempts = new Map<string, Attempted[]>()
  const answers = new Map<number, Answered['how']>()
  let count = 0
  for (const event of history) {
    if (event.type === 'attempted') {
      const own = attempts.get(event.id)
      if (own === undefined) attempts.set(event.id, [event])
      else own.push(event)
    }
    if (event.type === 'answered') answers.set(event.attempt, event.how)
    if (event.type !== 'claimed') continue
    // A later claimant may already have written.
    const own = (attempts.get(event.id) ?? []).filter(({ epoch }) => epoch < event.epoch)
    const safe = own.filter(({ attempt }) => answers.get(attempt) === 'safe')
    const refused = own.filter(({ attempt }) => answers.get(attempt) === 'refused')
    const reason = lost(event, safe) ?? revived(event, refused, own)
    if (reason !== undefined) return broken(reason)
    count += safe.length
  }
  return kept(count, 'acknowledged records')
}

function lost(claimed: Claimed, safe: readonly Attempted[]): string | undefined {
  const { id, epoch, seq, records } = claimed
  const from = firstNeeded(records, safe)
  const found = bySeq(records)
  for (const one of safe) {
    if (one.seq > seq)
      return `${describeRecord(id, one)} was durable, and epoch ${epoch} has recovered up to ${seq} only`
    if (one.seq < from || one.kind === 'snapshot') continue
    const record = found.get(one.seq)
    if (record === undefined || !isSame(record, one))
      return `${describeRecord(id, one)} was durable, and epoch ${epoch} has not recovered it`
  }
  return undefined
}

/** The first sequence number that must be recovered: after the last durable end record and the snapshot. */
function firstNeeded([first]: readonly HistoryRecord[], safe: readonly Attempted[]): number {
  const end = safe.findLast(({ kind }) => kind === 'end')?.seq ?? 0
  if (first === undefined || first.kind === 'commit') return end + 1
  return Math.max(end + 1, first.kind === 'snapshot' ? first.seq + 1 : first.seq)
}

/** A rejected record may be present if a retry succeeded. */
function revived(
  { id, epoch, records }: Claimed,
  refused: readonly Attempted[],
  own: readonly Attempted[],
): string | undefined {
  const found = bySeq(records)
  for (const one of refused) {
    const record = found.get(one.seq)
    if (record === undefined || !isSame(record, one)) continue
    if (!own.some((other) => !refused.includes(other) && isSame(other, one)))
      return `${describeRecord(id, one)} was refused, and epoch ${epoch} has recovered it`
  }
  return undefined
}

function bySeq(records: readonly HistoryRecord[]): Map<number, HistoryRecord> {
  return new Map(records.map((record) => [record.seq, record]))
}
