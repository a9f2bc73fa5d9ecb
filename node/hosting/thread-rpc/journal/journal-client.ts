// A worker thread's proxy for the journal on the main thread.
import { PendingAppends } from './pending-appends.ts'
import { closed, describeRecord, tooLarge } from '../../../journal/append-faults.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { journalPageBytesMax, journalPageRecordsMax } from './journal-server.ts'
import { recordOverheadBytes, recordsOf } from './record-batch.ts'
import { recordsAtOnceMax } from '../../../../runtime/contracts/journal.ts'
import type { Done } from './pending-appends.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type {
  Append,
  Claim,
  FeedOptions,
  FeedPage,
  Journal,
  JournalHead,
  JournalRecord,
  WakeTime,
  WritePermit,
} from '../../../../runtime/contracts/journal.ts'
import type { VisitRecord } from '../../visits/visit-protocol.ts'
import type { JournalRecovery, ThreadCalls, ThreadNotifications } from '../thread-protocol.ts'

/** Maximum append bytes in flight per thread. A single batch may exceed it. */
export const journalClientBytesMax = 8_388_608
/** Maximum append bytes queued in the worker. */
export const journalClientWaitingBytesMax = 33_554_432
/** Maximum appends queued in the worker. */
export const journalClientWaitingMax = 65_536
/** A batch of this size is closed before the turn ends. */
const batchBytesMin = 1_048_576
/** Length of the first page, before record sizes are known. */
const firstPageRecords = 64

type Wakes = ThreadCalls['journal-wakes']['answer']

export interface JournalClientDeps {
  readonly thread: number
  readonly clock: Clock
  /** Calls the main thread. Calls and notifications share one FIFO order. */
  call<V extends keyof ThreadCalls>(
    method: V,
    input: ThreadCalls[V]['input'],
  ): Promise<ThreadCalls[V]['answer']>
  tell(method: 'journal-release', input: ThreadNotifications['journal-release']): void
}

/**
 * Batches appends per turn. Requests are sent in order, even under backpressure, so a claim sees all earlier
 * appends. Appends from a lost thread are fenced by epoch.
 */
export class JournalClient implements Journal {
  readonly #deps: JournalClientDeps
  #open = new PendingAppends()
  /** Unsent batches, and the requests queued behind them. */
  #outgoing: (PendingAppends | (() => void))[] = []
  /** Sent or empty batches. Their callbacks run in this order. */
  readonly #sent: PendingAppends[] = []
  #inFlightBytes = 0
  #waitingBytes = 0
  #waitingCount = 0
  #permits = 0
  #isDue = false
  #isClosed = false
  #given: { readonly id: string; readonly recovery: JournalRecovery | Fault } | undefined
  readonly #emptied: (() => void)[] = []

  constructor(deps: JournalClientDeps) {
    this.#deps = deps
  }

  /** @throws {Fault} `journal-elsewhere` */
  get tip(): number {
    throw this.#mainThreadOnly('read the journal tip')
  }

  /** Uses a claim of the main thread for a `recover` that `start` calls at once, and otherwise releases it. */
  withRecovery(id: string, recovery: JournalRecovery | Fault, start: () => void): void {
    this.#given = { id, recovery }
    try {
      start()
    } finally {
      if (this.#given !== undefined && !Fault.is(recovery)) this.release(id, recovery.epoch)
      this.#given = undefined
    }
  }

  async recover(
    id: string,
    epoch: number | undefined,
    take: (records: readonly JournalRecord[]) => void,
  ): Promise<Claim> {
    const recovery = await this.#claim(id, epoch)
    const { page, isAll } = recovery
    const claim = { epoch: recovery.epoch, seq: recovery.seq }
    const first = page === null ? [] : recordsOf(page)
    try {
      if (first.length > 0) take(first)
      if (!isAll) await this.#recoverRest(id, claim, { first, take })
    } catch (error) {
      // The caller never received the claim, so release it here.
      this.release(id, claim.epoch)
      throw error
    }
    return claim
  }

  /** @throws {Fault} `journal-elsewhere` */
  async follow(): Promise<number> {
    throw this.#mainThreadOnly('copy records of another node')
  }

  append(append: Append, done: Done): void {
    const fault = this.#refusal(append)
    if (fault === undefined) {
      const before = this.#open.bytes
      this.#open.add(append, done)
      this.#waitingBytes += this.#open.bytes - before
      this.#waitingCount++
    } else this.#open.refuse(fault, done)
    if (this.#open.bytes >= batchBytesMin) this.#close()
    this.#schedule()
  }

  /**
   * Has the main thread store the records of visits. They are sent at once, because it must know that their cells have
   * ended before it hears anything else of them. `close` waits for them like for any append.
   */
  endVisits(ended: readonly (readonly [VisitRecord, { stored: Done }])[]): void {
    const batch = new PendingAppends()
    for (const [{ record }, visit] of ended) batch.add(record, (fault) => visit.stored(fault))
    const visits = ended.map(([{ visit }]) => visit)
    this.#await(batch, this.#deps.call('end-visits', { records: batch.take(), visits }))
  }

  permit(bytes: number): WritePermit {
    const number = ++this.#permits
    // If the main thread is gone, the append says so.
    const call = async (size: number): Promise<void> =>
      void (await this.#deps.call('journal-permit', { number, bytes: size }).catch(() => null))
    return { granted: call(bytes), end: () => void call(0) }
  }

  release(id: string, epoch: number): void {
    if (!this.#isClosed) this.#enqueue(() => this.#deps.tell('journal-release', { id, epoch }))
  }

  async read(id: string, fromSeq: number, countMax: number): Promise<readonly JournalRecord[]> {
    const most = Math.min(countMax, recordsAtOnceMax)
    const records: JournalRecord[] = []
    const reader = { fromSeq, skip: 0, count: firstPageRecords }
    while (records.length < most) {
      const page = await this.#page(id, { ...reader, count: Math.min(reader.count, most - records.length) })
      records.push(...page)
      if (page.length === 0) break
      Object.assign(reader, after(records, page))
    }
    return records
  }

  async find(id: string, tag: string): Promise<JournalRecord | undefined> {
    const page = await this.#ask(`read the records of "${id}"`, 'journal-find', { id, tag })
    return page === null ? undefined : recordsOf(page)[0]
  }

  async feed(from: number, { countMax, tags }: FeedOptions): Promise<FeedPage> {
    const input = { from, countMax, tags: tags ?? null }
    const { page, next } = await this.#ask('read the journal', 'journal-feed', input)
    return { records: recordsOf(page), next }
  }

  /** @throws {Fault} `journal-elsewhere` */
  onTip(): () => void {
    throw this.#mainThreadOnly('follow the journal')
  }

  /** @throws {Fault} `journal-elsewhere` */
  onOwnAppend(): () => void {
    throw this.#mainThreadOnly('follow the journal')
  }

  async head(id: string): Promise<JournalHead | undefined> {
    return (await this.#ask(`read the records of "${id}"`, 'journal-head', { id })) ?? undefined
  }

  heads(after_: string | undefined, countMax: number): Promise<readonly JournalHead[]> {
    return this.#ask('list the journal', 'journal-heads', { after: after_ ?? null, countMax })
  }

  wakes(untilMs: number, countMax: number, from?: WakeTime): Promise<Wakes> {
    return this.#ask('read due wake times', 'journal-wakes', { untilMs, countMax, after: from })
  }

  /** Closes the proxy. The journal stays open. */
  close(): Promise<void> {
    this.#isClosed = true
    this.#close()
    return new Promise((resolve) => {
      this.#emptied.push(resolve)
      this.#schedule()
    })
  }

  #claim(id: string, epoch: number | undefined): Promise<JournalRecovery> {
    if (this.#given?.id !== id)
      return this.#ask(`recover "${id}"`, 'journal-recover', { id, epoch: epoch ?? null })
    const { recovery } = this.#given
    this.#given = undefined
    return Fault.is(recovery) ? Promise.reject(recovery) : Promise.resolve(recovery)
  }

  /** Reads the remaining pages. The records can change only if a newer claim has fenced this one. */
  async #recoverRest(
    id: string,
    claim: Claim,
    { first, take }: { first: JournalRecord[]; take: (records: readonly JournalRecord[]) => void },
  ): Promise<void> {
    let { seq } = first.at(-1) ?? { seq: 0 }
    let reader = after(first, first)
    while (seq < claim.seq) {
      const page = await this.#page(id, { ...reader, fromSeq: seq + 1, skip: 0 })
      const commits = page.filter((record) => record.kind === 'commit' && record.seq <= claim.seq)
      const [next] = page
      if (next === undefined || next.seq !== seq + 1) throw this.#overtaken(id, claim)
      seq = page.at(-1)?.seq ?? seq
      reader = after(page, page)
      if (commits.length > 0) take(commits)
    }
  }

  async #page(id: string, from: { fromSeq: number; skip: number; count: number }): Promise<JournalRecord[]> {
    const { count, ...rest } = from
    return recordsOf(
      await this.#ask(`read the records of "${id}"`, 'journal-read', { id, ...rest, countMax: count }),
    )
  }

  /** Sends a request after all earlier appends. */
  #ask<V extends keyof ThreadCalls>(
    attempt: string,
    method: V,
    input: ThreadCalls[V]['input'],
  ): Promise<ThreadCalls[V]['answer']> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) {
        reject(closed(attempt))
        return
      }
      this.#enqueue(() => void this.#deps.call(method, input).then(resolve, reject))
    })
  }

  /** Runs after all earlier appends have been sent; immediately if none are queued. */
  #enqueue(run: () => void): void {
    this.#close()
    this.#outgoing.push(run)
    this.#pump()
  }

  #close(): void {
    if (this.#open.isEmpty) return
    this.#outgoing.push(this.#open)
    this.#open = new PendingAppends()
  }

  /** Defers to the end of the turn, so callbacks never run synchronously. */
  #schedule(): void {
    if (this.#isDue) return
    this.#isDue = true
    this.#deps.clock.later(() => {
      this.#isDue = false
      this.#close()
      this.#pump()
      this.#settle()
    })
  }

  #pump(): void {
    const { length } = this.#outgoing
    let gone = 0
    for (; gone < length; gone++) {
      const next = this.#outgoing[gone]
      if (next instanceof PendingAppends && !this.#hasRoom(next.bytes)) break
      if (next instanceof PendingAppends) this.#send(next)
      else next?.()
    }
    this.#outgoing = this.#outgoing.slice(gone)
  }

  #hasRoom(bytes: number): boolean {
    return this.#inFlightBytes === 0 || this.#inFlightBytes + bytes <= journalClientBytesMax
  }

  #send(batch: PendingAppends): void {
    this.#waitingBytes -= batch.bytes
    this.#waitingCount -= batch.count
    if (batch.count > 0) return this.#await(batch, this.#deps.call('journal-append', batch.take()))
    this.#sent.push(batch)
    batch.answer(null)
    this.#schedule()
  }

  #await(batch: PendingAppends, answer: Promise<ThreadCalls['journal-append']['answer']>): void {
    this.#sent.push(batch)
    this.#inFlightBytes += batch.bytes
    const answered = (): void => {
      this.#inFlightBytes -= batch.bytes
      this.#schedule()
    }
    void answer
      .then(
        (faults) => batch.answer(faults),
        (fault: unknown) => batch.failUnknown(Fault.wrap(fault, 'call-failed', 'Cannot append')),
      )
      .then(answered)
  }

  #settle(): void {
    try {
      for (let first = this.#sent[0]; first?.isAnswered === true; first = this.#sent[0]) {
        this.#sent.shift()
        first.settle()
      }
    } finally {
      if (this.#sent[0]?.isAnswered === true) this.#schedule()
    }
    if (this.#sent.length > 0 || this.#outgoing.length > 0 || !this.#open.isEmpty) return
    for (const emptied of this.#emptied.splice(0)) emptied()
  }

  #refusal(append: Append): Fault | undefined {
    if (this.#isClosed) return closed(`append ${describeRecord(append)}`)
    const isFull =
      this.#waitingCount >= journalClientWaitingMax ||
      this.#waitingBytes + append.body.byteLength + recordOverheadBytes > journalClientWaitingBytesMax
    return tooLarge(append) ?? (isFull ? this.#busy(append) : undefined)
  }

  #busy(append: Append): Fault {
    const held = `${this.#waitingCount} of ${journalClientWaitingMax} appends and ${this.#waitingBytes} of ${journalClientWaitingBytesMax} bytes`
    return new Fault('journal-busy', `Cannot append ${describeRecord(append)}: ${held} wait for the disk`, {
      hint: 'Retry when pending appends have completed, or persist less often.',
      details: { id: append.id, waitingCount: this.#waitingCount, waitingBytes: this.#waitingBytes },
    })
  }

  #overtaken(id: string, { epoch }: Claim): Fault {
    return new Fault(
      'journal-fenced',
      `Cannot recover "${id}" with epoch ${epoch}: its records changed meanwhile`,
      {
        hint: 'Leave the actor to its new owner, or claim it again.',
        details: { id, epoch },
      },
    )
  }

  #mainThreadOnly(attempt: string): Fault {
    return new Fault('journal-elsewhere', `Cannot ${attempt}: this is thread ${this.#deps.thread}`, {
      hint: 'Do it in the main thread of the node.',
    })
  }
}

/** The next read cursor, with a page length estimated from recent record sizes. */
function after(
  records: readonly JournalRecord[],
  page: readonly JournalRecord[],
): { readonly fromSeq: number; readonly skip: number; readonly count: number } {
  const fromSeq = records.at(-1)?.seq ?? 0
  const bytes = page.reduce((sum, { body }) => sum + body.byteLength + recordOverheadBytes, 0)
  const fitting = Math.floor(journalPageBytesMax / (bytes / page.length))
  return {
    fromSeq,
    skip: records.filter(({ seq }) => seq === fromSeq).length,
    count: Math.min(Math.max(fitting, 1), journalPageRecordsMax),
  }
}
