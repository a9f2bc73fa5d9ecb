// Applies events to a projection's state, tracks its position, and rolls back a failed handler's changes.
import { eventsOf, upcasted } from './recorded-event.ts'
import { isThenable, whenSettled } from '../../../runtime/base/thenable.ts'
import { JournalReader } from '../../cluster/commit-feed/journal-reader.ts'
import { isRewrite } from '../../../runtime/durable/state/replay.ts'
import { SavedStates } from './saved-states.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { AnyProjectionSpec } from './projection-spec.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { Progress, CheckpointStore, CheckpointContext } from './checkpoint-store.ts'
import type { RecordedEvent, Upcast } from './recorded-event.ts'
import type { CompiledFilter } from './event-filter.ts'
import type { RecordReader } from '../../cluster/commit-feed/journal-reader.ts'

const slowHandlerMs = 60_000

export interface FoldOptions {
  readonly context: CheckpointContext
  readonly record: CheckpointStore
  readonly handlers: AnyProjectionSpec['on']
  readonly filter: CompiledFilter
  readonly upcast: Upcast | undefined
}

/** Calls must not overlap. */
export class Fold {
  readonly #options: FoldOptions
  #progress: { -readonly [K in keyof Progress]: Progress[K] }
  /** The starting point for `undo`. State is mutated in place because copying it per event would be too expensive. */
  #checkpoint: Uint8Array
  /** Cluster scope only: records since the checkpoint, because a second read would order them differently. */
  #recent: JournalRecord[] = []
  #recentBytes = 0
  readonly #states: SavedStates | undefined
  #abort: (fault: Fault) => void = () => {}

  constructor(options: FoldOptions, progress: Progress) {
    this.#options = options
    this.#states = options.filter.statesOf && new SavedStates(options.context, options.filter.statesOf)
    this.#progress = { ...progress }
    this.#checkpoint = options.record.pack(progress)
  }

  get progress(): Progress {
    return this.#progress
  }

  /** Serializes the state and position. */
  pack(): Uint8Array {
    return this.#options.record.pack(this.#progress)
  }

  /** Sets the rollback checkpoint. No event may have been applied since it was serialized. */
  setCheckpoint(packed: Uint8Array): void {
    this.#checkpoint = packed
    // The last record may be partly applied.
    this.#recent = this.#recent.slice(-1)
    this.#recentBytes = 0
  }

  /** Keeps a record for `undo` until the next checkpoint. Returns the bytes kept. */
  retain(record: JournalRecord): number {
    this.#recent.push(record)
    this.#recentBytes += record.body.byteLength
    return this.#recentBytes
  }

  /** Call before `pendingEvents`. Undefined if there is nothing to wait for. @throws {Fault} those of the journals */
  prepare(record: JournalRecord, reader: RecordReader): Promise<void> | undefined {
    return this.#options.filter.matches(record) ? this.#states?.prepare(record, reader) : undefined
  }

  /** The events of a record that are not applied yet. @throws {Fault} `frame-malformed` */
  pendingEvents(record: JournalRecord): RecordedEvent[] {
    const { context, filter } = this.#options
    if (record.position < this.#progress.next || !filter.matches(record)) return []
    const { actors, tipAtLastGap = 0 } = this.#progress
    if (actors === undefined && record.position >= tipAtLastGap && isRewrite(context.codec, record)) return []
    const done = this.#processedEvents(record)
    return eventsOf(record, context.codec, this.#states).filter(({ index }) => index >= done)
  }

  /** Applies an event if it has a handler. If this throws, call `undo`: the state may be partly modified. */
  async apply(event: RecordedEvent): Promise<boolean> {
    const isHandled = await this.#handle(event)
    if (isHandled) this.#progress.applied++
    this.#passEvent(event)
    return isHandled
  }

  /** Skips a failed event, after `undo`. */
  skip(event: RecordedEvent): void {
    this.#progress.skipped++
    this.#passEvent(event)
    this.#checkpoint = this.pack()
  }

  noteGap(tip: number): void {
    if (tip > this.#progress.next) this.#progress.tipAtLastGap = tip
  }

  /** Call between two pages, once these actors' cursors are archived. */
  dropCursors(actors: Iterable<string>): void {
    this.#progress.hasArchive = true
    for (const actor of actors) this.#progress.actors?.delete(actor)
  }

  /** Marks all records before `next` as processed. */
  advance(next: number): void {
    if (next <= this.#progress.next) return
    this.#progress.next = next
    this.#progress.index = 0
  }

  /**
   * Restores the state from before the last attempted event by replaying from the checkpoint.
   * @throws if a handler fails during replay; the fold is then reset to the checkpoint
   */
  async undo(reader: RecordReader): Promise<void> {
    const before = this.#progress
    const { next, index, tipAtLastGap = 0 } = before
    this.reset()
    this.noteGap(tipAtLastGap)
    try {
      await this.#replay(
        reader,
        index > 0 ? next + 1 : next,
        (event) => event.position === next && event.index >= index,
      )
    } catch (error) {
      this.reset()
      throw error
    }
    this.#progress = { ...before, state: this.#progress.state, applied: this.#progress.applied }
  }

  /** Resets to the checkpoint. */
  reset(): void {
    this.#progress = { ...this.#options.record.unpack(this.#checkpoint) }
  }

  /** Stops waiting for a hung handler; its `apply` rejects with the fault. */
  abort(fault: Fault): void {
    this.#abort(fault)
  }

  #processedEvents({ id, seq, position }: JournalRecord): number {
    const { actors, next, index } = this.#progress
    if (actors === undefined) return position === next ? index : 0
    const last = actors.get(id)
    return last?.[0] === seq ? last[1] + 1 : 0
  }

  async #replay(
    source: RecordReader,
    until: number,
    isBeyond: (event: RecordedEvent) => boolean,
  ): Promise<void> {
    const { context, filter } = this.#options
    const applyAll = async (records: readonly JournalRecord[]): Promise<void> => {
      for (const record of records) {
        await this.prepare(record, source)
        for (const event of this.pendingEvents(record)) if (!isBeyond(event)) await this.apply(event)
      }
    }
    if (this.#progress.actors !== undefined)
      return await applyAll(this.#recent.filter(({ position }) => position < until))
    const reader = new JournalReader(context, { from: this.#progress.next, until, tags: filter.tags })
    for (let page = await reader.page(); page !== undefined; page = await reader.page())
      await applyAll(page.records)
  }

  async #handle(event: RecordedEvent): Promise<boolean> {
    const { handlers, upcast } = this.#options
    const now = upcasted(event, upcast)
    if (now === undefined || !Object.hasOwn(handlers, now.event)) return false
    const result = handlers[now.event]?.(this.#progress.state, now)
    if (isThenable(result)) await this.#ended(result, event)
    return true
  }

  #ended(result: PromiseLike<unknown>, event: RecordedEvent): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    let [isOver, warning]: [boolean, Alarm | undefined] = [false, undefined]
    const end = (): void => {
      isOver = true
      warning?.cancel()
    }
    const fail = (error: unknown): void => {
      end()
      reject(error)
    }
    const succeed = (): void => {
      end()
      resolve()
    }
    this.#abort = fail
    whenSettled(result, succeed, fail)
    // Most async handlers wait for nothing, and an alarm would cost more than they do.
    void Promise.resolve().then(() => (warning = isOver ? undefined : this.#warnLater(event)))
    return promise
  }

  #warnLater({ event, actor }: RecordedEvent): Alarm {
    const { context, record } = this.#options
    return context.clock.alarm(context.clock.now() + slowHandlerMs, () =>
      context.warn?.(
        `The projection "${record.name}" has waited a minute for its handler of "${event}" of "${actor}".`,
      ),
    )
  }

  #passEvent({ position, index, actor, seq }: RecordedEvent): void {
    this.#progress.actors?.set(actor, [seq, index])
    this.#progress.next = position
    this.#progress.index = index + 1
  }
}
