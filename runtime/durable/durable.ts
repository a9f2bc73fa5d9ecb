// Connects the parts of an incarnation's persistence: its log, its write mode, its outbox and its timers.
import { committing, down, ended, halting, quiescePending } from '../cell/cell-flags.ts'
import { Atomic } from './atomic/atomic.ts'
import { OutputGate } from '../messaging/output-gate.ts'
import { Outbox } from './reliable/outbox.ts'
import { findSharedObjects } from './state/shared-objects.ts'
import { StoredState } from './state/stored-state.ts'
import { isHeldTimer } from './timers/durable-timer.ts'
import { Reminders } from './timers/reminders.ts'
import { ActorWrites } from './writes/actor-writes.ts'
import { CommitLog } from './writes/commit-log.ts'
import { GatedWrites } from './writes/gated-writes.ts'
import { StuckWork } from './reliable/stuck-work.ts'
import { expandPreparedPatch } from './state/patches/prepared-patch.ts'
import { checkStorable, storedValuesMost } from './state/storable.ts'
import { internalKindOf } from './timers/internal-kinds.ts'
import type { RoomContext } from './room-context.ts'
import type { Cell } from '../cell/cell.ts'
import type { Commit, JournalEvent } from '../contracts/commit.ts'
import type { Fault } from '../faults/fault.ts'
import type { DeliveryState, DurableTimer } from './delivery-state.ts'
import type { CapturedDurable, Durability, DurableContext, Staged } from './durable-context.ts'
import type { LogOwner, NewRecord } from './writes/commit-log.ts'
import type { WriteMode } from './writes/write-mode.ts'

export class Durable implements DurableContext, LogOwner {
  readonly durability: Durability
  readonly deliveryState: DeliveryState
  readonly gate: OutputGate | undefined
  readonly stored: StoredState
  readonly atomic: Atomic | undefined = undefined
  readonly room: RoomContext | undefined = undefined
  participant: DurableContext['participant'] = undefined
  isHeld = false
  readonly #cell: Cell
  readonly #log: CommitLog
  readonly #mode: WriteMode
  #outbox: Outbox | undefined = undefined
  #reminders: Reminders | undefined = undefined
  #stuck: StuckWork | undefined = undefined

  constructor(cell: Cell, durability: Durability, captured: CapturedDurable, deliveryState: DeliveryState) {
    const { hasOutputGate, isAtomic } = cell.definition
    cell.host.hasGates ||= hasOutputGate
    this.#cell = cell
    this.durability = durability
    this.deliveryState = deliveryState
    this.gate = hasOutputGate ? new OutputGate(durability.codec) : undefined
    this.#log = new CommitLog(cell, this, captured)
    this.stored = new StoredState(cell, this.#log, captured.snapshotSeq)
    if (this.gate === undefined) this.#mode = new ActorWrites(cell, this.stored)
    else if (isAtomic)
      this.#mode = this.atomic = new Atomic(cell, this.stored, this.gate, captured.replacedBy)
    else this.#mode = new GatedWrites(cell, this.stored, this.gate)
    // A release may have removed `connections` while some were stored.
    if (cell.definition.isRoom || (isAtomic && deliveryState.internalOf('connection').length > 0))
      this.room = cell.host.services?.openRoom(cell as never, this as never) as RoomContext | undefined
    if (captured.transient !== undefined) this.room?.adoptTransient(captured.transient)
  }

  get seq(): number {
    return this.#log.seq
  }

  get epoch(): number {
    return this.#log.epoch
  }

  get fatalFault(): Fault | undefined {
    return this.#log.fatalFault
  }

  get willHaveData(): boolean {
    return this.#log.willHaveData === true
  }

  get isFullyWritten(): boolean {
    const { fatalFault, seq, appendedSeq } = this.#log
    return fatalFault === undefined && seq === appendedSeq && this.atomic?.open === undefined
  }

  get staged(): Staged | undefined {
    return this.#log.staging.now
  }

  get ahead(): readonly Staged[] {
    return this.#log.staging.ahead
  }

  get mayRunAhead(): boolean {
    return this.#log.staging.isEmpty && this.fatalFault === undefined && this.#mode.mayRunAhead
  }

  get outbox(): Outbox {
    return (this.#outbox ??= new Outbox(this.#cell, this))
  }

  get reminders(): Reminders {
    return (this.#reminders ??= new Reminders(this.#cell, this))
  }

  get stuck(): StuckWork {
    return (this.#stuck ??= new StuckWork(this.#cell, this))
  }

  /** An entity that was activated for a timer must stay until the timer has fired. */
  get isQuiet(): boolean {
    if (this.#cell.host.heldWork !== undefined && this.#cell.host.heldWork.phase !== 'lifted')
      return this.#hasOnlyHeldWork
    return (this.#stuck?.wakeMs ?? this.deliveryState.wakeMsAfter([])) > this.#cell.host.clock.wall()
  }

  /** Nothing would activate the entity again for a timer that is not held, so it stays for that. */
  get #hasOnlyHeldWork(): boolean {
    const cell = this.#cell
    const { heldWork, clock } = cell.host
    const { unacked } = this.deliveryState
    const mayLeave = (timer: DurableTimer): boolean =>
      isHeldTimer(cell, timer) || (internalKindOf(timer) !== undefined && timer.dueMs > clock.wall())
    return (
      this.deliveryState.allTimers().every(mayLeave) &&
      unacked.keys().every((to) => heldWork?.holdsMessages(cell, to))
    )
  }

  start(): void {
    if (!this.isQuiet) void this.stuck.adopt()
    if (this.deliveryState.unacked.size > 0) this.outbox.start()
    if (this.deliveryState.timerCount > 0) this.reminders.arm()
    this.room?.start()
  }

  stage(): Staged {
    this.#mode.beforeStaging?.()
    this.beginCommitting()
    return (this.#log.staging.now ??= {})
  }

  takeStaged(): Staged | undefined {
    return this.#log.refusal === undefined ? this.#log.staging.take(this.#outbox) : undefined
  }

  persist(events: readonly JournalEvent[]): Promise<void> {
    return this.#mode.persist(events)
  }

  save(): Promise<void> {
    return this.#mode.save()
  }

  saveRefused(fault: Fault): void {
    this.#mode.saveRefused?.(fault)
  }

  forget(): Promise<void> {
    return this.#mode.forget()
  }

  settle(hasFailed: boolean): Promise<void> {
    return this.#mode.settle(hasFailed)
  }

  replaceState(state: unknown, events?: readonly JournalEvent[], cause?: Commit['cause']): void {
    this.#replaceState(state, events, { cause })
  }

  async replaceHistory(state: unknown): Promise<void> {
    this.#replaceState(state, undefined, { dropsEvents: true })
    await this.#log.whenDrained()
    if (this.fatalFault !== undefined) throw this.fatalFault
  }

  #replaceState(
    state: unknown,
    events: readonly JournalEvent[] | undefined,
    options: Pick<NewRecord, 'cause' | 'dropsEvents'>,
  ): void {
    if (this.fatalFault !== undefined) throw this.fatalFault
    checkStorable(state, `store the state of "${this.#cell.path}"`, { valuesMax: storedValuesMost })
    const [before, staged] = [this.#cell.state, this.takeStaged()]
    this.#cell.state = state
    this.#mode.stateReplaced()
    try {
      const commit = { ...this.stored.whole(staged).commit, ...(events && { events }) }
      this.#mode.write(
        { kind: 'whole', commit, staged, ...options },
        (fault) => fault && this.#log.fail(fault),
      )
    } catch (error) {
      this.#cell.state = before
      throw error
    }
    this.stored.snapshotSeq = this.#log.appendedSeq
    this.room?.ended(undefined)
  }

  /** Stores a state that the loaded release has converted, so that its new values stay the same. Call between messages. */
  storeConversion(): Promise<void> {
    return new Promise((resolve, reject) => {
      const record = this.stored.conversion()
      this.#mode.stateReplaced()
      if (record === undefined) resolve()
      else this.#mode.write(record, (fault) => (fault === undefined ? resolve() : reject(fault)))
    })
  }

  snapshot(recordsMin: number = 1): void {
    if (this.atomic?.open === undefined) this.stored.snapshot(recordsMin)
  }

  release(): void {
    this.room?.stop()
    this.#outbox?.stop()
    this.#reminders?.stop()
    this.#log.release()
  }

  capture(): CapturedDurable {
    const { epoch, seq, wakeMs = Number.NaN, hasData } = this.#log
    const { snapshotSeq } = this.stored
    this.room?.stop()
    const current = this.stored.current()
    expandPreparedPatch(this.deliveryState, { written: current }, this.durability.codec)
    return {
      ...(this.room && { transient: this.room.carryTransient() }),
      epoch,
      seq,
      snapshotSeq: snapshotSeq === 'forgotten' ? Infinity : snapshotSeq,
      wakeMs,
      hasData,
      duties: this.deliveryState.capture(),
      shared: findSharedObjects(this.#cell.state),
      removed: current.removed,
      ...(this.atomic?.replacedBy && { replacedBy: this.atomic.replacedBy }),
    }
  }

  beginCommitting(): void {
    this.#cell.flags |= committing
  }

  endCommitting(): void {
    const cell = this.#cell
    const { isReleased, isDrained, staging, fatalFault } = this.#log
    if (isReleased || !isDrained || !staging.isEmpty || fatalFault !== undefined) return
    if (this.isHeld || this.#mode.needsSettling) return
    cell.flags &= ~committing
    if ((cell.flags & quiescePending) !== 0) cell.host.quiescence?.stateChanged(cell)
  }

  applied(staged: Staged): void {
    if (staged.sent !== undefined || staged.arrived !== undefined) this.outbox.applied(staged)
    if (staged.timers !== undefined) {
      this.reminders.arm()
      this.room?.timersChanged()
    }
    this.#stuck?.changed()
  }

  /** Restarts the actor, unless a handler is waiting to observe the fault. */
  mustRecover(fault: Fault): void {
    const cell = this.#cell
    if (cell.isBusy || (cell.flags & (down | halting | ended)) !== 0) return
    cell.extras.lastFault = fault
    cell.host.events.emit('failed', cell, fault)
    cell.flags |= down
    cell.host.supervision.failed(cell, fault, 'restart')
  }
}
