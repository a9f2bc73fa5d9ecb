// Reads from an entity's records what it has exchanged with other actors: its parts in transactions, and reliable messages.
import { formerPeers } from '../../../../runtime/durable/delivery-state.ts'
import { commitOf } from '../../../../runtime/durable/state/replay.ts'
import { decidedTimer, preparedTimer } from '../../../../runtime/protocol/transaction-messages.ts'
import { erasureMark } from '../../../../runtime/durable/state/erasure-mark.ts'
import type { Commit, CommitCodec, ReliableMessage } from '../../../../runtime/contracts/commit.ts'
import type { StoredRecord } from '../../../../runtime/durable/state/replay.ts'
import type { Decision, Prepared } from '../../../../runtime/protocol/transaction-messages.ts'

export interface TransactionPart {
  readonly id: string
  /** The record in which it takes effect. For a part that is still prepared, the number after the last record. */
  readonly seq: number
  /** A record that changes no state may be an abort, so `unchanged` does not show that the transaction committed. */
  readonly outcome: 'decided' | 'committed' | 'unchanged' | 'prepared'
  /** A decider knows all entities that have a change, and each of these knows only the decider. */
  readonly others: readonly string[]
}

export interface EntityTrace {
  readonly parts: readonly TransactionPart[]
  /** The change that is prepared after the last record. */
  readonly prepared: Prepared | undefined
  readonly sent: readonly (Omit<ReliableMessage, 'payload'> & { readonly seq: number })[]
  readonly handled: readonly { readonly seq: number; readonly from: string; readonly number: number }[]
}

/** A whole record repeats the timers and messages of earlier records, so only the first mention of each counts. */
export function traceOf(codec: CommitCodec, records: readonly StoredRecord[]): EntityTrace {
  const parts = new Map<string, TransactionPart>()
  const sent = new Map<string, EntityTrace['sent'][number]>()
  const handled = new Map<string, EntityTrace['handled'][number]>()
  let prepared: Prepared | undefined
  for (const record of records) {
    const { seq } = record
    const commit = commitOf(codec, record)
    const next = preparedAfter(record.kind === 'commit' ? prepared : undefined, commit)
    if (prepared !== undefined && next?.id !== prepared.id) {
      const isChange =
        record.kind !== 'commit' || (commit.state ?? commit.events ?? commit.patch) !== undefined
      parts.set(prepared.id, partOf(prepared, seq, isChange ? 'committed' : 'unchanged'))
    }
    prepared = next
    for (const { id, prepared: others } of decisionsIn(commit))
      addFirst(parts, id, { id, seq, outcome: 'decided', others })
    for (const { to, number, name } of commit.sent ?? [])
      addFirst(sent, `${to} ${number}`, { seq, to, number, name })
    for (const [from, sender, number] of commit.handled ?? [])
      if (from !== formerPeers && from !== erasureMark)
        addFirst(handled, `${from} ${sender} ${number}`, { seq, from, number })
  }
  if (prepared !== undefined)
    parts.set(prepared.id, partOf(prepared, (records.at(-1)?.seq ?? 0) + 1, 'prepared'))
  return { parts: [...parts.values()], prepared, sent: [...sent.values()], handled: [...handled.values()] }
}

function preparedAfter(before: Prepared | undefined, { timers = [] }: Commit): Prepared | undefined {
  const change = timers.findLast(({ key }) => key === preparedTimer)
  if (change === undefined) return before
  return change.name === undefined ? undefined : (change.payload as Prepared)
}

function decisionsIn({ timers = [] }: Commit): Decision[] {
  return timers.flatMap((timer) => (timer.name === decidedTimer ? [timer.payload as Decision] : []))
}

function partOf(
  { id, decider }: Prepared,
  seq: number,
  outcome: TransactionPart['outcome'],
): TransactionPart {
  return { id, seq, outcome, others: [decider] }
}

function addFirst<T>(map: Map<string, T>, key: string, value: T): void {
  if (!map.has(key)) map.set(key, value)
}
