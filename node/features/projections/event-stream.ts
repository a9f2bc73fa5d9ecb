// A pull-based async stream of events in journal order.
import { eventsOf, upcasted, upcastOf } from './recorded-event.ts'
import { ClusterReader, prefersPositions } from './cluster-reader.ts'
import { beyondTip, checkClusterStart, isTruncated, positionOf } from './position.ts'
import { JournalReader } from '../../cluster/commit-feed/journal-reader.ts'
import { compileFilter } from './event-filter.ts'
import { isRewrite } from '../../../runtime/durable/state/replay.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { CommitCodec } from '../../../runtime/contracts/commit.ts'
import type { EventFilter, CompiledFilter } from './event-filter.ts'
import type { From } from './position.ts'
import type { ClusterReaderContext } from './cluster-reader.ts'
import type { RecordReader } from '../../cluster/commit-feed/journal-reader.ts'
import type { RecordedEvent, Upcast } from './recorded-event.ts'
import { CursorArchive, cursorBatch } from './cursor-archive.ts'
import { SavedStates } from './saved-states.ts'

/** Filters and range of an event stream. */
export interface EventOptions extends EventFilter {
  /** Default `start`. */
  readonly from?: From | undefined
  /** Whether to follow new events instead of ending at the journal's initial tip. Default false. */
  readonly live?: boolean | undefined
  /** Ends the stream without a fault. */
  readonly signal?: CancelSignal | undefined
  /** Applied to every event. By default the definition's `upcast` is applied to old events. */
  readonly upcast?: Upcast | undefined
}

export interface EventStreamContext extends ClusterReaderContext {
  readonly codec: CommitCodec
  /**
   * Registers a reader and returns its unregister function.
   * @throws {Fault} when there are too many
   */
  enter(reader: RecordReader): () => void
  /** The number that the next reader to enter gets. Numbers are reused, and with them the archives of ended streams. */
  nextSlot(): number
}

/** Each iteration starts over and reads on demand, so a slow consumer affects only itself. */
export class EventStream implements AsyncIterable<RecordedEvent> {
  readonly #context: EventStreamContext
  readonly #options: EventOptions
  readonly #filter: CompiledFilter
  readonly #upcast: Upcast | undefined
  readonly #from: number
  #isTruncated: boolean | undefined = undefined
  #reader: RecordReader | undefined = undefined

  /** @throws {Fault} `position-invalid` `filter-invalid` */
  constructor(context: EventStreamContext, options: EventOptions) {
    this.#context = context
    this.#options = options
    this.#filter = compileFilter(options, 'read events')
    this.#upcast = options.upcast ?? upcastOf(options.definition)
    if (options.scope === 'cluster') checkClusterStart(options.from, 'read events')
    // A position from another node can be ahead of this node's tip, so it is checked when iteration starts.
    const isCheckedLater = context.journal.isShared === true && typeof options.from === 'number'
    this.#from = positionOf(
      options.from ?? 'start',
      isCheckedLater ? Infinity : context.journal.tip,
      'read events',
    )
  }

  /** Whether the journal has been truncated past the start position. Undefined until iteration starts. */
  get truncated(): boolean | undefined {
    return this.#reader?.isTruncated === true || this.#isTruncated
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<RecordedEvent, void, void> {
    const { journal } = this.#context
    const { signal, live = false, scope } = this.#options
    if (journal.refreshTip !== undefined) {
      await journal.refreshTip()
      if (this.#from > journal.tip) throw beyondTip(this.#from, journal.tip, 'read events')
    }
    const until = live ? undefined : journal.tip
    const hasCursors = scope === 'cluster' && !prefersPositions(this.#context)
    const archive =
      hasCursors && live
        ? new CursorArchive(this.#context, `$stream-${this.#context.nextSlot()}`, false)
        : undefined
    const reader = hasCursors
      ? new ClusterReader(this.#context, { filter: this.#filter, isLive: live, ...(archive && { archive }) })
      : new JournalReader(this.#context, { from: this.#from, until, tags: this.#filter.tags })
    this.#reader = reader
    const leave = this.#context.enter(reader)
    const close = (): void => reader.close()
    signal?.addEventListener('abort', close, { once: true })
    if (signal?.aborted === true) close()
    try {
      this.#isTruncated = !hasCursors && (await isTruncated(journal, this.#from))
      yield* this.#events(reader, archive)
    } finally {
      signal?.removeEventListener('abort', close)
      reader.close()
      leave()
    }
  }

  async *#events(
    reader: RecordReader,
    archive: CursorArchive | undefined,
  ): AsyncGenerator<RecordedEvent, void, void> {
    // A stream does not declare what it wants, and may be after the deletions of entities without events.
    const { withoutEvents } = this.#filter
    if (withoutEvents !== undefined) this.#context.warn?.(`${withoutEvents.message}. ${withoutEvents.hint}`)
    const { statesOf } = this.#filter
    const states = statesOf && new SavedStates(this.#context, statesOf)
    let isEmpty = true
    for (let page = await reader.page(); page !== undefined; page = await reader.page()) {
      const tipAtLastGap = reader instanceof JournalReader ? reader.tipAtLastGap : Infinity
      for (const record of page.records) {
        if (!this.#filter.matches(record)) continue
        if (record.position >= tipAtLastGap && isRewrite(this.#context.codec, record)) continue
        if (states !== undefined) await states.prepare(record, reader)
        for (const stored of eventsOf(record, this.#context.codec, states)) {
          const event = upcasted(stored, this.#upcast)
          if (reader.isClosed) return
          if (event === undefined) continue
          isEmpty = false
          yield event
        }
      }
      if (archive !== undefined && reader instanceof ClusterReader) await archiveCursors(reader, archive)
    }
    const isWholeHistory = this.#options.live !== true && this.#options.from === undefined && !reader.isClosed
    if (withoutEvents !== undefined && isEmpty && isWholeHistory) throw withoutEvents
  }
}

async function archiveCursors(reader: ClusterReader, archive: CursorArchive): Promise<void> {
  if (reader.deleted.size < cursorBatch.most || reader.isClosed) return
  const cursors = new Map(reader.deleted.entries().take(cursorBatch.most))
  try {
    await archive.add(cursors)
    reader.forget(cursors.keys())
  } catch {
    // A stream must go on while the disk is full. The cursors stay in memory until a later page stores them.
  }
}
