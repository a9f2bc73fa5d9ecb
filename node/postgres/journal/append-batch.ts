// Validates appends against their actors' heads, and stores them with one statement.
import { Fault } from '../../../runtime/fault.ts'
import { conflicting } from '../../journal/append-faults.ts'
import { encodeTags } from './rows.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { Database } from '../database.ts'
import type { HeadRow } from './rows.ts'

export interface BatchResult {
  /** By actor. Their claims are no longer usable. */
  readonly faults: ReadonlyMap<string, Fault>
  readonly stored: number
  readonly lastPosition: number
}

interface BatchActor {
  readonly number: number
  readonly head: HeadRow
  readonly previousFirstSeq: number
  needsPruning: boolean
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
      actor = { number: this.#actors.size + 1, head, previousFirstSeq: head.firstSeq, needsPruning: false }
      this.#actors.set(id, actor)
      head.version++
    }
    advance(head, append)
    actor.needsPruning ||= kind === 'snapshot' || head.firstSeq > actor.previousFirstSeq
    this.#appends.push(append)
    return undefined
  }

  /** Never rejects. */
  async commit(database: Database): Promise<BatchResult> {
    const faults = new Map<string, Fault>()
    if (this.#appends.length === 0) return { faults, stored: 0, lastPosition: 0 }
    const values = this.#values()
    let isRetried = false
    try {
      const { rejected, ...result } = await database.one<
        Omit<BatchResult, 'faults'> & { rejected: number[] }
      >(
        `select rejected::integer[], stored, last_position as "lastPosition"
        from ${database.schema}.append(${values.map((_, index) => `$${index + 1}`).join()})`,
        values,
        { lane: 'write', onRetry: () => void (isRetried = true) },
      )
      for (const [id, { number, head }] of this.#actors)
        if (rejected.includes(number)) faults.set(id, superseded(head, isRetried))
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

  /** The arguments of the SQL function `append`. */
  #values(): unknown[] {
    const actors = [...this.#actors.values()]
    const appends = this.#appends
    const headFields = [
      'epoch',
      'version',
      'firstSeq',
      'seq',
      'snapshotSeq',
      'endSeq',
      'atMs',
      'wakeMs',
    ] as const
    const prunes = actors
      .filter(({ needsPruning }) => needsPruning)
      .map(({ number, previousFirstSeq }) => ({ actor: number, fromSeq: previousFirstSeq }))
    const starts = [1]
    for (const { body } of appends) starts.push((starts.at(-1) ?? 1) + body.byteLength)
    return [
      [...this.#actors.keys()],
      ...headFields.map((field) => plainArray(actors.map(({ head }) => head[field]))),
      plainArray(appends.map(({ id }) => this.#actors.get(id)?.number ?? 0)),
      appends.map(({ id }) => id),
      plainArray(appends.map(({ seq }) => seq)),
      plainArray(appends.map(({ kind }) => kind)),
      plainArray(appends.map(({ atMs }) => atMs)),
      appends.map(({ tags }) => encodeTags(tags)),
      plainArray(starts),
      plainArray(appends.map(({ body }) => body.byteLength)),
      Buffer.concat(appends.map(({ body }) => body)),
      prunes.length === 0 ? null : JSON.stringify(prunes),
    ]
  }
}

/** An array parameter whose elements need no escaping, which is the driver's main cost. */
function plainArray(values: readonly (number | Append['kind'])[]): string {
  return `{${values.join()}}`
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
