// Reads journal records one page at a time, on demand, and waits for appends at the tip.
import { invariant } from '../../../runtime/base/invariant.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { FeedPage, Journal, JournalRecord } from '../../../runtime/contracts/journal.ts'

/** Maximum records per page. */
export const projectionReadAheadMax = 256
/** Target page size. An oversized page halves the next page's record count. */
export const pageBytesMax = 4_194_304
/** Initial record count, before record sizes are known. */
const pageRecordsFirst = 16

export interface ReaderOptions {
  readonly from: number
  /** Exclusive end position; undefined to follow indefinitely. */
  readonly until?: number | undefined
  readonly tags?: readonly string[] | undefined
}

export interface JournalReaderContext {
  readonly journal: Journal
  readonly clock: Clock
  warn?(message: string): void
}

/** What streams and projections need from a reader of either scope. */
export type RecordReader = Pick<JournalReader, 'isClosed' | 'isTruncated' | 'page' | 'wake' | 'close'>

/** For a single sequential consumer. Holds at most one page. */
export class JournalReader {
  /** The journal's tip when a page last lacked records. Only a record before it can have replaced one of those. */
  tipAtLastGap = 0
  /** Whether it has passed a damaged part of the log that could not be repaired. */
  isTruncated = false
  readonly #context: JournalReaderContext
  readonly #until: number | undefined
  readonly #tags: readonly string[] | undefined
  #next: number
  #countMax = pageRecordsFirst
  #isClosed = false
  #isWoken = false
  #endWait: () => void = () => {}

  constructor(context: JournalReaderContext, { from, until, tags }: ReaderOptions) {
    this.#context = context
    this.#next = from
    this.#until = until
    this.#tags = tags
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /**
   * Reads the next records; waits for some at the end of the journal.
   * @returns a page, which may be empty; undefined at the end, and once closed
   * @throws {Fault} `journal-failed` `journal-closed`
   */
  async page(): Promise<FeedPage | undefined> {
    while (!this.#isClosed) {
      if (this.#isWoken) return this.#emptyPage()
      if (this.#until !== undefined && this.#next >= this.#until) return undefined
      if (this.#next < this.#context.journal.tip) return await this.#read()
      await this.#wait()
    }
    return undefined
  }

  /** Makes the current or next `page` call return an empty page instead of waiting. */
  wake(): void {
    this.#isWoken = true
    this.#endWait()
  }

  close(): void {
    this.#isClosed = true
    this.#endWait()
  }

  async #read(): Promise<FeedPage | undefined> {
    const { journal, clock } = this.#context
    // Yield to the event loop between pages, since a journal may respond without I/O.
    await new Promise<void>((resolve) => clock.later(resolve))
    if (this.#isClosed) return undefined
    const from = this.#next
    const page = await journal.feed(from, { countMax: this.#countMax, tags: this.#tags })
    invariant(page.next > from, 'A journal read did not advance')
    this.#adjustPageSize(page)
    if (page.hasHoles === true && !this.isTruncated) {
      this.isTruncated = true
      this.#context.warn?.(
        `A reader of events is truncated: the journal has lost records after position ${from}.`,
      )
    }
    if (this.#tags === undefined && page.records.length < page.next - from) {
      if (journal.refreshTip !== undefined) await journal.refreshTip()
      this.tipAtLastGap = journal.tip
    }
    const end = Math.min(page.next, this.#until ?? Infinity)
    this.#next = end
    // Skip replicated records: they are read on the node that wrote them.
    const isOwn = ({ position, isCopy }: JournalRecord): boolean =>
      position >= from && position < end && isCopy !== true
    return { records: page.records.filter(isOwn), next: end }
  }

  #adjustPageSize({ records }: FeedPage): void {
    const bytes = records.reduce((sum, { body }) => sum + body.byteLength, 0)
    if (bytes > pageBytesMax) this.#countMax = Math.max(1, this.#countMax >> 1)
    else if (bytes * 2 <= pageBytesMax) this.#countMax = Math.min(projectionReadAheadMax, this.#countMax * 2)
  }

  #emptyPage(): FeedPage {
    this.#isWoken = false
    return { records: [], next: this.#next }
  }

  /** Must be called in the same turn as the tip check, so that no append is missed. */
  #wait(): Promise<void> {
    const { journal } = this.#context
    return new Promise((resolve) => {
      const unlisten = journal.onTip(() => this.#endWait())
      this.#endWait = () => {
        this.#endWait = () => {}
        unlisten()
        resolve()
      }
    })
  }
}
