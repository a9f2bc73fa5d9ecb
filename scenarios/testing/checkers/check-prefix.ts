// C-PREFIX: recovered records are a stable, gap-free prefix of the attempted appends.
import { isSame, describeRecord } from '../history/journal-history.ts'
import { broken, kept } from './verdict.ts'
import type { Attempted, Claimed, JournalHistory, HistoryRecord } from '../history/journal-history.ts'
import type { Verdict } from './verdict.ts'

/** Guarantee P1: recovered ⊆ attempted, in order. */
export function checkPrefix(history: JournalHistory): Verdict {
  const attempts = new Map<string, Attempted[]>()
  const found = new Map<string, HistoryRecord>()
  let count = 0
  for (const event of history) {
    if (event.type === 'attempted') {
      const key = keyOf(event.id, event)
      attempts.set(key, [...(attempts.get(key) ?? []), event])
    }
    if (event.type !== 'claimed') continue
    const reason = holed(event) ?? invented(event, attempts) ?? changed(event, found)
    if (reason !== undefined) return broken(reason)
    count += event.records.length
  }
  return kept(count, 'recovered records')
}

function holed({ id, seq, records }: Claimed): string | undefined {
  let last: HistoryRecord | undefined
  for (const record of records) {
    if (record.kind === 'end') return `${describeRecord(id, record)} was recovered, which says nothing`
    if (last !== undefined && record.kind !== 'commit')
      return `${describeRecord(id, record)} came after others that it replaces`
    if (last !== undefined && record.seq !== last.seq + 1)
      return `${describeRecord(id, record)} was recovered after number ${last.seq}`
    if (last !== undefined && record.epoch < last.epoch)
      return `${describeRecord(id, record)} was recovered after one of epoch ${last.epoch}`
    last = record
  }
  if (last === undefined || last.seq === seq) return undefined
  return `"${id}" has ${seq} as its last number, and ${last.seq} was recovered`
}

function invented({ id, records }: Claimed, attempts: ReadonlyMap<string, Attempted[]>): string | undefined {
  const record = records.find((one) => !attempts.get(keyOf(id, one))?.some((attempt) => isSame(attempt, one)))
  return record === undefined
    ? undefined
    : `${describeRecord(id, record)} was recovered, and never attempted like that`
}

/** A record must be identical in every recovery. */
function changed({ id, records }: Claimed, found: Map<string, HistoryRecord>): string | undefined {
  for (const record of records) {
    if (record.kind === 'snapshot') continue
    const key = keyOf(id, record)
    const before = found.get(key)
    if (before !== undefined && !isSame(before, record))
      return `${describeRecord(id, record)} was recovered, before it was ${describeRecord(id, before)}`
    found.set(key, record)
  }
  return undefined
}

function keyOf(id: string, { seq }: HistoryRecord): string {
  return `${seq} ${id}`
}
