// Claims, replays and appends actors' records in a PostgreSQL store, directly or through a trusted node.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import { limitOf } from '../../../../runtime/contracts/journal.ts'
import { closed, describeRecord } from '../../../journal/append-faults.ts'
import { claimRejected, JournalWriter } from './writer.ts'
import type { Append, Claim, JournalHead, JournalRecord } from '../../../../runtime/contracts/journal.ts'
import type { BatchResult } from './append-batch.ts'
import type { JournalBackend } from './journal-backend.ts'
import type { HeadRow } from './rows.ts'

type Take = (records: readonly JournalRecord[]) => void

export abstract class StoreJournal {
  readonly isShared = true
  readonly #backend: JournalBackend
  readonly #writer: JournalWriter
  #isClosed = false

  protected constructor(
    backend: JournalBackend,
    onCommit: (result: BatchResult) => void,
    nextTurn?: () => Promise<void>,
  ) {
    this.#backend = backend
    this.#writer = new JournalWriter(backend, onCommit, nextTurn)
  }

  /** The member whose lease a claim of this actor needs, if any. @throws {Fault} if this node may not claim it */
  protected abstract claimant(id: string): number | undefined

  async recover(id: string, epoch: number | undefined, take: Take): Promise<Claim> {
    this.checkOpen(`recover "${id}"`)
    const head = await this.#writer.claim({ id, epoch, member: this.claimant(id) })
    try {
      await this.#replay(head, take)
    } catch (error) {
      this.release(id, head.epoch)
      throw error
    }
    return { epoch: head.epoch, seq: head.seq }
  }

  follow(): Promise<number> {
    invariant(false, 'A shared journal has no mirrors')
  }

  append(append: Append, done: (fault: Fault | undefined) => void): void {
    this.#writer.append(append, done, this.#isClosed ? closed(`append ${describeRecord(append)}`) : undefined)
  }

  release(id: string, epoch: number): void {
    if (!this.#isClosed) this.#writer.release(id, epoch)
  }

  async read(id: string, fromSeq: number, countMax: number): Promise<readonly JournalRecord[]> {
    this.checkOpen(`read the records of "${id}"`)
    const records: JournalRecord[] = []
    while (records.length < limitOf(countMax)) {
      const { seq, position } = records.at(-1) ?? { seq: fromSeq, position: 0 }
      const page = await this.#backend.read(id, { seq, position }, limitOf(countMax) - records.length)
      if (page.length === 0) break
      records.push(...page)
    }
    return records
  }

  async find(id: string, tag: string): Promise<JournalRecord | undefined> {
    this.checkOpen(`read the records of "${id}"`)
    return await this.#backend.find(id, tag)
  }

  async head(id: string): Promise<JournalHead | undefined> {
    this.checkOpen('list the journal')
    return await this.#backend.head(id)
  }

  /** Rejects further calls, and waits for the pending ones. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#writer.drained()
  }

  protected checkOpen(attempt: string): void {
    if (this.#isClosed) throw closed(attempt)
  }

  async #replay(head: HeadRow, take: Take): Promise<void> {
    const { id, seq, snapshotSeq, endSeq, firstSeq } = head
    for (let next = Math.max(snapshotSeq, endSeq + 1, firstSeq); next <= seq;) {
      const records = await this.#backend.replay({ id, fromSeq: next, toSeq: seq, snapshotSeq })
      if (records.at(-1)?.seq !== next + records.length - 1) throw await this.#explainGap(head, next)
      next += records.length
      take(records)
    }
  }

  async #explainGap({ id, epoch }: HeadRow, seq: number): Promise<Fault> {
    if ((await this.head(id))?.epoch !== epoch) return claimRejected(id)
    return new Fault(
      'journal-damaged',
      `Cannot recover "${id}": records from number ${seq} on are incomplete`,
      {
        hint: 'Rows were deleted from the table "records". Restore them from a backup of the database.',
      },
    )
  }
}
