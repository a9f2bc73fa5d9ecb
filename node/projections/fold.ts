// Applies events to a projection's state, tracks its position, and rolls back a failed handler's changes.
import { eventsOf, upcasted } from './recorded-event.ts'
import { isThenable, whenSettled } from '../../runtime/thenable.ts'
import { JournalReader } from './journal-reader.ts'
import type { AnyProjectionSpec } from './projection-spec.ts'
import type { Fault } from '../../runtime/fault.ts'
import type { JournalRecord } from '../../runtime/journal.ts'
import type { Progress, ProjectionRecord, RecordGround } from './projection-record.ts'
import type { RecordedEvent, Upcast } from './recorded-event.ts'
import type { Sieve } from './event-filter.ts'

export interface FoldOptions {
  readonly ground: RecordGround
  readonly record: ProjectionRecord
  readonly handlers: AnyProjectionSpec['on']
  readonly sieve: Sieve
  readonly upcast: Upcast | undefined
}

/** Calls must not overlap. */
export class Fold {
  readonly #options: FoldOptions
  #now: { -readonly [K in keyof Progress]: Progress[K] }
  /** The starting point for `undo`. State is mutated in place because copying it per event would be too expensive. */
  #checkpoint: Uint8Array
  #giveUp: (fault: Fault) => void = () => {}

  constructor(options: FoldOptions, progress: Progress) {
    this.#options = options
    this.#now = { ...progress }
    this.#checkpoint = options.record.pack(progress)
  }

  get progress(): Progress {
    return this.#now
  }

  /** Serializes the state and position. */
  pack(): Uint8Array {
    return this.#options.record.pack(this.#now)
  }

  /** Sets the rollback checkpoint. No event may have been applied since it was serialized. */
  keep(packed: Uint8Array): void {
    this.#checkpoint = packed
  }

  /** The events of a record that are not applied yet. @throws {Fault} `frame-malformed` */
  left(record: JournalRecord): RecordedEvent[] {
    const { ground, sieve } = this.#options
    if (record.position < this.#now.next || !sieve.takes(record)) return []
    const done = record.position === this.#now.next ? this.#now.index : 0
    return eventsOf(record, ground.codec).filter(({ index }) => index >= done)
  }

  /** Applies an event if it has a handler. If this throws, call `undo`: the state may be partly modified. */
  async apply(event: RecordedEvent): Promise<boolean> {
    const isMeant = await this.#handle(event)
    if (isMeant) this.#now.applied++
    this.#passEvent(event)
    return isMeant
  }

  /** Skips a failed event, after `undo`. */
  skip(event: RecordedEvent): void {
    this.#now.skipped++
    this.#passEvent(event)
    this.#checkpoint = this.pack()
  }

  /** Marks all records before `next` as processed. */
  pass(next: number): void {
    if (next <= this.#now.next) return
    this.#now.next = next
    this.#now.index = 0
  }

  /**
   * Restores the state from before the last attempted event by replaying from the checkpoint.
   * @throws if a handler fails during replay; the fold is then reset to the checkpoint
   */
  async undo(): Promise<void> {
    const { next, index, skipped } = this.#now
    this.back()
    try {
      await this.#replay(
        index > 0 ? next + 1 : next,
        (event) => event.position === next && event.index >= index,
      )
    } catch (error) {
      this.back()
      throw error
    }
    this.#now = { ...this.#now, next, index, skipped }
  }

  /** Resets to the checkpoint. */
  back(): void {
    this.#now = { ...this.#options.record.unpack(this.#checkpoint) }
  }

  /** Stops waiting for a hung handler; its `apply` rejects with the fault. */
  giveUp(fault: Fault): void {
    this.#giveUp(fault)
  }

  async #replay(until: number, isBeyond: (event: RecordedEvent) => boolean): Promise<void> {
    const { ground, sieve } = this.#options
    const reader = new JournalReader(ground, { from: this.#now.next, until, tags: sieve.tags })
    for (let page = await reader.page(); page !== undefined; page = await reader.page())
      for (const event of page.records.flatMap((record) => this.left(record)))
        if (!isBeyond(event)) await this.apply(event)
  }

  async #handle(event: RecordedEvent): Promise<boolean> {
    const { handlers, upcast } = this.#options
    const now = upcasted(event, upcast)
    if (now === undefined || !Object.hasOwn(handlers, now.event)) return false
    const result = handlers[now.event]?.(this.#now.state, now)
    if (isThenable(result)) await this.#ended(result)
    return true
  }

  #ended(result: PromiseLike<unknown>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#giveUp = reject
      whenSettled(result, () => resolve(), reject)
    })
  }

  #passEvent({ position, index }: RecordedEvent): void {
    this.#now.next = position
    this.#now.index = index + 1
  }
}
