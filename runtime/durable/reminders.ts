// Schedules an incarnation's durable timers by wall time. Each firing is a message from the actor to itself.
import { afterFiring, afterActivation } from './catch-up.ts'
import { detached, closed, down, ended } from '../cell-flags.ts'
import { parseReminder, reminderName } from './system-messages.ts'
import { deliver, drop } from '../messaging/router.ts'
import { DeliveryReceipt } from './delivery-receipt.ts'
import { Envelope } from '../messaging/envelope.ts'
import { inboxOf } from './inbox.ts'
import type { ReminderHandler, DurableContext, Staged } from './durable-context.ts'
import type { Cell } from '../cell.ts'
import type { DurableTimer } from './delivery-state.ts'
import type { Mark } from './delivery-receipt.ts'
import type { TimerEntry } from '../scheduling/timer-queue.ts'

/** Longest interval between wall-clock checks, since the monotonic clock does not follow adjustments. */
const clockCheckMs = 60_000
/** Retry delay after a firing could not be committed. */
const retryMs = 1_000

/** A firing that is queued, or was dropped from the mailbox. */
interface PendingFiring {
  readonly dueMs: number
  readonly atMs: number
}

export class Reminders implements TimerEntry, ReminderHandler {
  dueMs = 0
  seq = 0
  heapIndex = -1
  readonly #cell: Cell
  readonly #durable: DurableContext
  readonly #sent = new Map<string, PendingFiring>()
  #notBeforeMs = -Infinity

  constructor(cell: Cell, durable: DurableContext) {
    this.#cell = cell
    this.#durable = durable
  }

  get isQuiet(): boolean {
    this.#prune()
    return this.#sent.size === 0
  }

  /** Applies the `skip` policy at activation; the changes commit with the start hooks. */
  skipMissed(): void {
    const nowMs = this.#cell.host.clock.wall()
    for (const timer of this.#durable.duties.timers.values()) {
      const next = afterActivation(timer, nowMs)
      if (next.skipped === 0) continue
      this.countSkipped(next.skipped)
      const { timers = [] } = this.#durable.stage()
      timers.push(next.timer ?? { key: timer.key })
      this.#durable.stage().timers = timers
    }
  }

  /** Schedules the next check. */
  arm(): void {
    const { clock, timers } = this.#cell.host
    this.#prune()
    timers.remove(this)
    const wallMs = clock.wall()
    let nextMs = Infinity
    for (const timer of this.#durable.duties.timers.values())
      nextMs = Math.min(nextMs, this.#nextCheckMs(timer))
    if (nextMs === Infinity) return
    const waitMs = Math.min(clockCheckMs, Math.max(0, nextMs - wallMs))
    timers.add(this, Math.max(this.#notBeforeMs, clock.now() + waitMs))
  }

  stop(): void {
    this.#cell.host.timers.remove(this)
  }

  due(): void {
    const cell = this.#cell
    if (
      cell.extrasIfAny?.durable !== this.#durable ||
      (cell.flags & (detached | closed | down | ended)) !== 0
    )
      return
    const wallMs = cell.host.clock.wall()
    for (const timer of this.#durable.duties.timers.values()) {
      if (this.#nextCheckMs(timer) > wallMs) continue
      const { key, dueMs } = timer
      this.#sent.set(key, { dueMs, atMs: wallMs })
      deliver(cell, new Envelope(cell, reminderName, { key, dueMs }, cell, undefined))
    }
    this.arm()
  }

  /** Unwraps a firing into its user message, unless it is stale. */
  take(outer: Envelope): Envelope | 'taken' | 'dropped' {
    const cell = this.#cell
    const firing = parseReminder(outer.payload)
    if (firing === undefined) {
      drop(cell, outer, 'message-unknown')
      return 'dropped'
    }
    const timer = this.#durable.duties.timers.get(firing.key)
    if (timer === undefined || timer.dueMs !== firing.dueMs) {
      this.forget(firing.key, firing.dueMs)
      return 'taken'
    }
    const receipt = new DeliveryReceipt(
      cell,
      new ReminderMark(this, this.#durable, timer),
      inboxOf(cell).tries,
    )
    return new Envelope(cell, timer.name, timer.payload, cell, receipt)
  }

  countSkipped(skipped: number): void {
    this.#cell.host.totals.timerBeatsSkipped += skipped
  }

  nextOf(timer: DurableTimer): ReturnType<typeof afterFiring> {
    return afterFiring(timer, this.#cell.host.clock.wall())
  }

  /** Removes a firing from the pending set. */
  forget(key: string, dueMs: number): void {
    if (this.#sent.get(key)?.dueMs === dueMs) this.#sent.delete(key)
  }

  retry(key: string, dueMs: number): void {
    this.forget(key, dueMs)
    this.#notBeforeMs = this.#cell.host.clock.now() + retryMs
    this.arm()
  }

  /** Drops pending firings of timers that were replaced or cancelled. */
  #prune(): void {
    const { timers } = this.#durable.duties
    for (const [key, { dueMs }] of this.#sent) if (timers.get(key)?.dueMs !== dueMs) this.#sent.delete(key)
  }

  /** A queued firing is rechecked only in case the mailbox dropped it. */
  #nextCheckMs({ key, dueMs }: DurableTimer): number {
    const sent = this.#sent.get(key)
    return sent?.dueMs === dueMs ? sent.atMs + clockCheckMs : dueMs
  }
}

class ReminderMark implements Mark {
  readonly key: string
  readonly #beats: Reminders
  readonly #durable: DurableContext
  readonly #timer: DurableTimer
  readonly #next: ReturnType<typeof afterFiring>

  constructor(beats: Reminders, durable: DurableContext, timer: DurableTimer) {
    this.#beats = beats
    this.#durable = durable
    this.#timer = timer
    this.#next = beats.nextOf(timer)
    this.key = `${reminderName} ${timer.key} ${timer.dueMs}`
  }

  get isRecorded(): boolean {
    return this.#durable.duties.timers.get(this.#timer.key)?.dueMs !== this.#timer.dueMs
  }

  stage(staged: Staged): void {
    ;(staged.timers ??= []).push(this.#next.timer ?? { key: this.#timer.key })
  }

  recordInMemory(): void {
    // Only durable actors have such timers.
  }

  done(): void {
    this.#beats.forget(this.#timer.key, this.#timer.dueMs)
    this.#beats.countSkipped(this.#next.skipped)
  }

  failed(): void {
    this.#beats.retry(this.#timer.key, this.#timer.dueMs)
  }
}
