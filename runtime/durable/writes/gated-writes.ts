// The writes of `defineActor` with `outputGate`: events are applied at once, and what the actor sends waits for them.
import { starting } from '../../cell/cell-flags.ts'
import { Fault } from '../../faults/fault.ts'
import { ActorWrites } from './actor-writes.ts'
import { RefusedWrite } from './refused-write.ts'
import { WriteAhead } from './write-ahead.ts'
import { copyData } from '../../base/copy-data.ts'
import type { Cell } from '../../cell/cell.ts'
import type { JournalEvent } from '../../contracts/commit.ts'
import type { OutputGate } from '../../messaging/output-gate.ts'
import type { StoredState } from '../state/stored-state.ts'
import type { NewRecord } from './commit-log.ts'
import type { WriteDone } from './write-mode.ts'

/** Events of an idempotent ask that are applied, and wait to share a record with its reply. */
interface OpenCommit extends PromiseWithResolvers<void> {
  readonly events: JournalEvent[]
}

export class GatedWrites extends ActorWrites {
  readonly #gate: OutputGate
  #open: OpenCommit | undefined = undefined

  constructor(cell: Cell, stored: StoredState, gate: OutputGate) {
    super(cell, stored)
    this.#gate = gate
  }

  override get mayRunAhead(): boolean {
    return (this.refusedWrites ?? this.#open) === undefined && this.#gate.isClosed && !this.#gate.isFull
  }

  /** What a handler stages after its last event is dropped if it fails. */
  beforeStaging(): void {
    if (this.log.owner.isHeld) this.#appendOpen()
  }

  override forget(): Promise<void> {
    this.#appendOpen()
    return super.forget()
  }

  override settle(hasFailed: boolean): Promise<void> {
    this.#appendOpen()
    return super.settle(hasFailed)
  }

  override write(record: NewRecord, done: WriteDone): void {
    // The sends of a start hook cannot be attributed to the actor, so its writes take the ordinary path.
    if (record.kind !== 'commit' || (this.cell.flags & starting) !== 0) return super.write(record, done)
    const write = new WriteAhead(this.stored, this.#gate, record, (fault) => done(this.noteFault(fault)))
    if (this.#open === undefined) this.applyEvents(write.seq, record.commit.events)
    write.noteState(this.stored.indexFields(this.cell.state))
  }

  protected override appendEvents(events: readonly JournalEvent[]): Promise<void> {
    if (this.log.owner.isHeld && this.log.fatalFault === undefined) return this.#addToOpen(events)
    this.#appendOpen()
    return super.appendEvents(events)
  }

  /** The commit stays open until the handler returns or awaits. */
  #addToOpen(events: readonly JournalEvent[]): Promise<void> {
    const { id, seq, appendedSeq } = this.log
    try {
      // This only validates, because the codec's copy lacks the objects that an event has twice.
      this.#gate.copy(events)
    } catch (error) {
      return this.refuse(Fault.wrap(error, 'payload-unencodable', `Cannot persist in "${id}"`))
    }
    if (this.#open === undefined) {
      this.#open = { ...Promise.withResolvers<void>(), events: [] }
      this.#open.promise.catch(() => undefined)
      this.cell.host.clock.soon(() => this.#appendOpen())
    }
    this.#open.events.push(...copyData(events))
    this.#gate.closeUntil(appendedSeq + 1, seq)
    this.applyEvents(appendedSeq + 1, events)
    return this.#open.promise
  }

  #appendOpen(): void {
    const open = this.#open
    if (open === undefined) return
    const { log } = this
    const seq = log.appendedSeq + 1
    const appended = super.appendEvents(open.events)
    this.#open = undefined
    appended.then(open.resolve, open.reject)
    if (!(appended instanceof RefusedWrite)) return
    // The state reflects events that were refused.
    log.fail(appended.fault)
    void log.whenDrained().then(() => this.#gate.ended(seq, log.fatalFault))
  }
}
