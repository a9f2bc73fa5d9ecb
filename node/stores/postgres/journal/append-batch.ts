// Validates appends against their actors' heads, and stores them with one statement.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { conflicting } from '../../../journal/append-faults.ts'
import type { Append } from '../../../../runtime/contracts/journal.ts'
import type { BatchActor, JournalBackend } from './journal-backend.ts'
import type { HeadRow } from './rows.ts'

export interface BatchResult {
  /** By actor. Their claims are no longer usable. */
  readonly faults: ReadonlyMap<string, Fault>
  readonly stored: number
  readonly lastPosition: number
}

export class AppendBatch {
  readonly #actors = new Map<string, BatchActor>()
  readonly #appends: Append[] = []

  /** Advances the head, unless the sequence number is wrong. */
  add(head: HeadRow, append: Append): Fault | undefined {
    const { id, kind, seq } = append
    const isNext = kind === 'snapshot' ? seq <= head.seq && seq > head.endSeq : seq === head.seq + 1
    if (!isNext) return conflicting(append, head.seq)
    let actor = this.#actors.get(id)
    if (actor === undefined) {
      actor = { head, previousFirstSeq: head.firstSeq, needsPruning: false }
      this.#actors.set(id, actor)
      head.version++
    }
    advance(head, append)
    actor.needsPruning ||= kind === 'snapshot' || head.firstSeq > actor.previousFirstSeq
    this.#appends.push(append)
    return undefined
  }

  /** Never rejects. */
  async commit(backend: JournalBackend): Promise<BatchResult> {
    const faults = new Map<string, Fault>()
    if (this.#appends.length === 0) return { faults, stored: 0, lastPosition: 0 }
    const rows = { actors: [...this.#actors.values()], records: this.#appends }
    let isRetried = false
    try {
      const { rejected, ...result } = await backend.append(rows, () => void (isRetried = true))
      for (const { head } of rows.actors)
        if (rejected.includes(head.id)) faults.set(head.id, superseded(head, isRetried))
      return { ...result, faults }
    } catch (cause) {
      const fault = new Fault('journal-failed', `Cannot append to the journal. ${(cause as Fault).message}`, {
        hint: 'Check the database. The actor recovers from the records that were stored.',
        outcome: 'unknown',
        cause,
      })
      for (const id of this.#actors.keys()) faults.set(id, fault)
      return { faults, stored: 0, lastPosition: 0 }
    }
  }
}

function advance(head: HeadRow, { kind, seq, atMs, keepFrom = 0, wakeMs = head.wakeMs }: Append): void {
  head.seq = Math.max(head.seq, seq)
  head.atMs = atMs
  if (kind === 'end') {
    Object.assign(head, { firstSeq: seq, endSeq: seq, snapshotSeq: 0, wakeMs: Infinity })
    return
  }
  if (kind !== 'commit') head.snapshotSeq = Math.max(head.snapshotSeq, seq)
  head.firstSeq = Math.max(head.firstSeq, Math.min(keepFrom, head.snapshotSeq))
  head.wakeMs = wakeMs
}

/** After a retry, the first attempt may have committed before the new owner's claim. */
function superseded({ id, epoch }: HeadRow, isRetried: boolean): Fault {
  return new Fault('journal-fenced', `Cannot append to "${id}" with epoch ${epoch}: it has another owner`, {
    hint: 'Let this incarnation stop: the actor continues where it was last recovered.',
    outcome: isRetried ? 'unknown' : 'known',
    details: { id, epoch },
  })
}
