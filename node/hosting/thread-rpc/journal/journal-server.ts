// Serves journal requests from worker threads.
import { BoundedMap } from '../../../../runtime/base/bounded-map.ts'
import { threadTable } from '../rpc-table.ts'
import { appendsOf, BatchBuilder, recordOverheadBytes } from './record-batch.ts'
import { requestPermit } from '../../../../runtime/durable/writes/write-budget.ts'
import type { Fault } from '../../../../runtime/faults/fault.ts'
import type { Append, Journal, JournalRecord, WritePermit } from '../../../../runtime/contracts/journal.ts'
import type { JournalRecovery, ThreadCalls } from '../thread-protocol.ts'
import type { RecordBatch } from './record-batch.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'

/** Maximum bytes per response. A single record may exceed it. */
export const journalPageBytesMax = 4_194_304
/** Maximum records per response. */
export const journalPageRecordsMax = 1_000
/** Maximum worker claims tracked for release when their thread is lost. */
export const remoteOwnersMax = 1_000_000

/** A claim and the last known thread of its holder. */
interface Owner {
  readonly epoch: number
  thread: number
}

export class JournalServer {
  readonly #journal: Journal
  readonly #isAlive: (thread: number) => boolean
  readonly #clock: Clock | undefined
  /** By `THREAD NUMBER`. */
  readonly #permits = new Map<string, WritePermit>()
  readonly #owners = new BoundedMap<string, Owner>(remoteOwnersMax)

  /** @param isAlive whether a thread still runs @param clock without it, every permit is granted at once */
  constructor(journal: Journal, isAlive: (thread: number) => boolean, clock?: Clock) {
    this.#clock = clock
    this.#journal = journal
    this.#isAlive = isAlive
  }

  readonly #methods = threadTable({
    'journal-append': (batch) => this.appendAll(appendsOf(batch)),
    'journal-permit': (request, thread) => this.#permit(thread, request),
    'journal-recover': (request, thread) => this.recover(thread, request),
    'journal-read': (request) => this.#read(request),
    'journal-find': (request) => this.#find(request),
    'journal-feed': (request) => this.#feed(request),
    'journal-head': async ({ id }) => (await this.#journal.head(id)) ?? null,
    'journal-heads': ({ after, countMax }) => this.#journal.heads(after ?? undefined, countMax),
    'journal-wakes': ({ untilMs, countMax, after }) => this.#journal.wakes(untilMs, countMax, after),
  })

  /** @returns undefined for any other method */
  handle(thread: number, method: string, input: unknown): unknown {
    return this.#methods.get(method)?.handle(input, thread)
  }

  /** Returns only the first page. The client fetches the rest, so nothing is buffered here. */
  async recover(
    thread: number,
    { id, epoch }: ThreadCalls['journal-recover']['input'],
  ): Promise<JournalRecovery> {
    const page = new BatchBuilder()
    let isAll = true
    const claim = await this.#journal.recover(id, epoch ?? undefined, (records) => {
      isAll &&= addAll(page, records) === records.length
    })
    if (this.#isAlive(thread)) this.#own(id, { epoch: claim.epoch, thread })
    else this.#journal.release(id, claim.epoch)
    return { epoch: claim.epoch, seq: claim.seq, page: page.count === 0 ? null : page.take(), isAll }
  }

  /** Like `recover`, if `Journal.claimUnused` can tell at once that there are no records. */
  claimUnused(thread: number, id: string): JournalRecovery | undefined {
    const epoch = this.#isAlive(thread) ? this.#journal.claimUnused?.(id)?.epoch : undefined
    if (epoch === undefined) return undefined
    this.#own(id, { epoch, thread })
    return { epoch, seq: 0, page: null, isAll: true }
  }

  /** @param onDurable is called for each record as soon as it is durable, and may return a fault for it */
  appendAll(
    appends: readonly Append[],
    onDurable?: (append: Append, place: number) => Fault | undefined,
  ): Promise<ThreadCalls['journal-append']['answer']> {
    const faults: (Fault | null)[] = appends.map(() => null)
    let left = appends.length
    return new Promise((resolve) => {
      // Appends of different actors may complete out of order.
      for (const [place, append] of appends.entries())
        this.#journal.append(append, (fault) => {
          faults[place] = fault ?? onDurable?.(append, place) ?? null
          if (--left > 0) return
          resolve(faults.some((one) => one !== null) ? faults : null)
        })
    })
  }

  release({ id, epoch }: { readonly id: string; readonly epoch: number }): void {
    if (this.#owners.get(id)?.epoch === epoch) this.#owners.delete(id)
    this.#journal.release(id, epoch)
  }

  /**
   * Releases a lost thread's claims.
   * @param homeOf an actor's current thread; an actor that has moved keeps its claim
   */
  threadLost(thread: number, homeOf: (id: string) => number | undefined): void {
    for (const key of this.#permits.keys()) if (key.startsWith(`${thread} `)) this.#endPermit(key)
    for (const [id, owner] of this.#owners) {
      if (owner.thread !== thread) continue
      owner.thread = homeOf(id) ?? thread
      if (owner.thread === thread) this.release({ id, epoch: owner.epoch })
    }
  }

  async #permit(thread: number, { number, bytes }: ThreadCalls['journal-permit']['input']): Promise<null> {
    const key = `${thread} ${number}`
    if (bytes === 0) this.#endPermit(key)
    else if (this.#clock !== undefined && this.#isAlive(thread))
      this.#permits.set(key, requestPermit(this.#journal, this.#clock, bytes))
    await this.#permits.get(key)?.granted
    return null
  }

  #endPermit(key: string): void {
    this.#permits.get(key)?.end()
    this.#permits.delete(key)
  }

  #own(id: string, owner: Owner): void {
    const last = this.#owners.get(id)
    // Concurrent claims may complete out of order; keep the higher epoch.
    if (last !== undefined && last.epoch > owner.epoch) return
    this.#owners.set(id, owner)
  }

  /** `skip` omits records already read, since a snapshot shares its commit's sequence number. */
  async #read({ id, fromSeq, countMax, skip }: ThreadCalls['journal-read']['input']): Promise<RecordBatch> {
    const page = new BatchBuilder()
    const most = Math.min(countMax, journalPageRecordsMax)
    const records = await this.#journal.read(id, fromSeq, most + skip)
    addAll(page, records.slice(skip))
    return page.take()
  }

  async #find({ id, tag }: ThreadCalls['journal-find']['input']): Promise<RecordBatch | null> {
    const record = await this.#journal.find(id, tag)
    if (record === undefined) return null
    const page = new BatchBuilder()
    page.add(record)
    return page.take()
  }

  async #feed({
    from,
    countMax,
    tags,
  }: ThreadCalls['journal-feed']['input']): Promise<ThreadCalls['journal-feed']['answer']> {
    const page = new BatchBuilder()
    const most = Math.min(countMax, journalPageRecordsMax)
    const { records, next } = await this.#journal.feed(from, { countMax: most, tags: tags ?? undefined })
    const added = addAll(page, records)
    return { page: page.take(), next: records[added]?.position ?? next }
  }
}

/** Adds records as long as the page has room, one at least; returns how many. */
function addAll(page: BatchBuilder, records: readonly JournalRecord[]): number {
  let added = 0
  for (const record of records) {
    const bytes = page.bytes + record.body.byteLength + recordOverheadBytes
    if (page.count > 0 && (bytes > journalPageBytesMax || page.count >= journalPageRecordsMax)) break
    page.add(record)
    added++
  }
  return added
}
