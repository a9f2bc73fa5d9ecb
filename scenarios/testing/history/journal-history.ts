// The chronological requests and responses of a journal, for the journal checkers.
import type { RecordKind } from '../../../runtime/contracts/journal.ts'

/** A record summary; `mark` is a fingerprint of the body. */
export interface HistoryRecord {
  readonly seq: number
  readonly epoch: number
  readonly kind: RecordKind
  readonly mark: string
}

/** An append was requested. */
export interface Attempted extends HistoryRecord {
  readonly type: 'attempted'
  /** Unique id. */
  readonly attempt: number
  readonly id: string
}

/** An append completed as durable, rejected or unknown. */
export interface Answered {
  readonly type: 'answered'
  readonly attempt: number
  readonly how: 'safe' | 'refused' | 'unknown'
}

/** A claim started and may take effect from now on. */
export interface Claiming {
  readonly type: 'claiming'
  /** Unique id. */
  readonly claim: number
  readonly id: string
}

/** A claim succeeded and recovered these records. */
export interface Claimed {
  readonly type: 'claimed'
  readonly claim: number
  readonly id: string
  readonly epoch: number
  readonly seq: number
  readonly records: readonly HistoryRecord[]
}

/** A new process opened the journal. Earlier writers are gone, and claims without writes may be forgotten. */
export interface Reopened {
  readonly type: 'reopened'
}

/** The journal now replicates this actor, under epochs claimed on another journal. */
export interface Followed {
  readonly type: 'followed'
  readonly id: string
}

export type JournalEvent = Attempted | Answered | Claiming | Claimed | Reopened | Followed
export type JournalHistory = readonly JournalEvent[]

/** Removes replicated actors, because no single journal has their full history. */
export function withoutReplicated(histories: readonly JournalHistory[]): JournalHistory[] {
  const copied = new Set(histories.flat().flatMap((event) => (event.type === 'followed' ? [event.id] : [])))
  return histories.map((history) => {
    const left = new Set<number>()
    return history.filter((event) => {
      if (event.type === 'reopened') return true
      if (event.type === 'answered') return !left.has(event.attempt)
      if (event.type === 'attempted' && copied.has(event.id)) left.add(event.attempt)
      return !copied.has(event.id)
    })
  })
}

export function describeRecord(id: string, { seq, epoch, kind }: HistoryRecord): string {
  return `${kind} ${seq} of "${id}" by epoch ${epoch}`
}

export function isSame(a: HistoryRecord, b: HistoryRecord): boolean {
  return a.seq === b.seq && a.epoch === b.epoch && a.kind === b.kind && a.mark === b.mark
}
