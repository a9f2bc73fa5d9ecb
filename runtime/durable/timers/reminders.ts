// Schedules an incarnation's durable timers by wall time. Each firing is a message from the actor to itself.
import { backoffMs } from '../../time/backoff.ts'
import { decidedTimer } from '../../protocol/transaction-messages.ts'
import { afterFiring, afterActivation } from '../catch-up.ts'
import { detached, closed, down, ended } from '../../cell/cell-flags.ts'
import { parseReminder, reminderName, firingId } from '../../protocol/system-messages.ts'
import { deliver, drop } from '../../messaging/router.ts'
import { DeliveryReceipt } from '../reliable/delivery-receipt.ts'
import { Envelope } from '../../protocol/envelope.ts'
import { inboxOf } from '../reliable/inbox.ts'
import { stuckRetryMsBounds } from '../../contracts/stuck.ts'
import { isHeldTimer } from './durable-timer.ts'
import { internalKindOf } from './internal-kinds.ts'
import { refusedTimerLetter } from '../reliable/stored-letters.ts'
import type { StuckFault } from '../../contracts/stuck.ts'
import type { ReminderHandler, DurableContext, Staged } from '../durable-context.ts'
import type { Cell } from '../../cell/cell.ts'
import type { DurableTimer } from '../delivery-state.ts'
import type { Fault } from '../../faults/fault.ts'
import type { Mark } from '../reliable/delivery-receipt.ts'
import type { TimerEntry } from '../../time/timer-queue.ts'

/** Longest interval between wall-clock checks, since the monotonic clock does not follow adjustments. */
const clockCheckMs = 60_000
/** Retry delay after a failed firing. During an outage it doubles, up to `clockCheckMs` or the timer's period. */
const retryMs = 1_000

/** A firing that is queued, was dropped from the mailbox, or waits for a retry. */
interface PendingFiring {
  readonly dueMs: number
  /** When to send it again, in wall time. */
  readonly resendMs: number
  /** Attempts that ended in a transient fault. */
  readonly failures: number
}

export class Reminders implements TimerEntry, ReminderHandler {
  dueMs = 0
  seq = 0
  heapIndex = -1
  readonly #cell: Cell
  readonly #durable: DurableContext
  readonly #sent = new Map<string, PendingFiring>()

  constructor(cell: Cell, durable: DurableContext) {
    this.#cell = cell
    this.#durable = durable
  }

  /** Applies the `skip` policy at activation; the changes commit with the start hooks. */
  skipMissed(): void {
    const nowMs = this.#cell.host.clock.wall()
    for (const timer of this.#durable.deliveryState.timers.values()) {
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
    for (const timer of this.#durable.deliveryState.allTimers())
      nextMs = Math.min(nextMs, this.#nextCheckMs(timer))
    if (nextMs === Infinity) return
    const waitMs = Math.min(clockCheckMs, Math.max(0, nextMs - wallMs))
    timers.add(this, clock.now() + waitMs)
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
    for (const timer of this.#durable.deliveryState.allTimers()) {
      if (this.#nextCheckMs(timer) > wallMs) continue
      const { key, dueMs } = timer
      const failures = this.#sent.get(key)?.failures ?? 0
      this.#sent.set(key, { dueMs, resendMs: wallMs + clockCheckMs, failures })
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
    const timer = this.#durable.deliveryState.timerAt(firing.key)
    // Behind a gate, the message before this one may have cancelled or replaced the timer.
    const isChanging = this.#durable.ahead.some(({ timers }) => timers?.some(({ key }) => key === firing.key))
    if (
      timer === undefined ||
      timer.dueMs !== firing.dueMs ||
      (isChanging && this.#durable.gate !== undefined)
    ) {
      this.forget(firing.key, firing.dueMs)
      return 'taken'
    }
    if (timer.name === decidedTimer) {
      this.retry(timer, undefined)
      this.#durable.participant?.complete(timer.payload).catch(() => undefined)
      return 'taken'
    }
    const [inbox, mark] = [inboxOf(cell), new ReminderMark(cell, this, this.#durable, timer)]
    const withheld = inbox.withheldFor(mark, cell.path, firing.isForced, timer.periodMs)
    if (withheld !== undefined) {
      this.stall(timer, withheld)
      return 'taken'
    }
    const withReceipt = (): Envelope =>
      new Envelope(cell, timer.name, timer.payload, cell, new DeliveryReceipt(cell, mark, inbox.tries))
    const { room } = this.#durable
    return room !== undefined && internalKindOf(timer) === 'connection'
      ? room.takeTimer(timer, withReceipt)
      : withReceipt()
  }

  stall({ key, name, dueMs, periodMs }: DurableTimer, fault: StuckFault): void {
    // The node asks for the retries. This one is in case it has no entry for the timer.
    const resendMs = this.#cell.host.clock.wall() + 2 * stuckRetryMsBounds.max
    this.#sent.set(key, { dueMs, resendMs, failures: 0 })
    this.#durable.stuck.add({ kind: 'timer', key, number: dueMs, name, periodMs, fault })
  }

  retryStuck(key: string, isForced: boolean): void {
    const cell = this.#cell
    const firing = { key, dueMs: this.#durable.deliveryState.timerAt(key)?.dueMs, isForced }
    // Otherwise this activation is about to make its first attempt.
    if (this.#sent.has(key) || isForced)
      deliver(cell, new Envelope(cell, reminderName, firing, cell, undefined))
  }

  discard(key: string): void {
    const timer = this.#durable.deliveryState.timerAt(key)
    if (timer !== undefined) (this.#durable.stage().timers ??= []).push(this.nextOf(timer).timer ?? { key })
  }

  countSkipped(skipped: number): void {
    this.#cell.host.totals.timerBeatsSkipped += skipped
  }

  nextOf(timer: DurableTimer): ReturnType<typeof afterFiring> {
    return afterFiring(timer, this.#cell.host.clock.wall())
  }

  /** A periodic timer that has fired on a node which holds its work goes on firing. */
  keepReleased(next: DurableTimer | undefined): void {
    const { heldWork } = this.#cell.host
    if (next !== undefined && this.#durable.deliveryState.timerAt(next.key)?.dueMs === next.dueMs)
      heldWork?.releaseTimer(this.#cell, next)
    if (heldWork !== undefined) this.arm()
  }

  /** Removes a firing from the pending set. */
  forget(key: string, dueMs: number): void {
    if (this.#sent.get(key)?.dueMs === dueMs) this.#sent.delete(key)
  }

  /** @param outage the transient fault that the handler threw, if that is why it failed */
  retry({ key, dueMs, periodMs = Infinity }: DurableTimer, outage: Fault | undefined): void {
    const { clock, events } = this.#cell.host
    let failures = this.#sent.get(key)?.failures ?? 0
    let delayMs = retryMs
    if (outage !== undefined) {
      delayMs = backoffMs(retryMs, failures++, Math.min(clockCheckMs, periodMs))
      const message = `Durable timer "${key}" is retried in ${delayMs} ms: ${outage.message}`
      events.log('warn', this.#cell, message)
    }
    this.#sent.set(key, { dueMs, resendMs: clock.wall() + delayMs, failures })
    this.arm()
  }

  /** Drops pending firings of timers that were replaced or cancelled. */
  #prune(): void {
    const { deliveryState } = this.#durable
    for (const [key, { dueMs }] of this.#sent)
      if (deliveryState.timerAt(key)?.dueMs !== dueMs) this.#sent.delete(key)
  }

  /** A queued firing is rechecked only in case the mailbox dropped it. */
  #nextCheckMs(timer: DurableTimer): number {
    if (isHeldTimer(this.#cell, timer)) return Infinity
    const { key, dueMs } = timer
    const sent = this.#sent.get(key)
    return sent?.dueMs === dueMs ? sent.resendMs : dueMs
  }
}

class ReminderMark implements Mark {
  readonly key: string
  readonly name: string
  readonly dueMs: number
  readonly mayRunAhead = false
  readonly retriesOutages = true
  readonly stageLetter?: (staged: Staged, fault: StuckFault) => void
  readonly #beats: Reminders
  readonly #durable: DurableContext
  readonly #timer: DurableTimer
  readonly #next: ReturnType<typeof afterFiring>

  constructor(cell: Cell, beats: Reminders, durable: DurableContext, timer: DurableTimer) {
    // A connection ends although `disconnected` refuses.
    if (internalKindOf(timer) === undefined)
      this.stageLetter = (staged, fault) =>
        (staged.timers ??= []).push(refusedTimerLetter(cell, timer, fault))
    this.name = timer.name
    this.dueMs = timer.dueMs
    this.#beats = beats
    this.#durable = durable
    this.#timer = timer
    this.#next = beats.nextOf(timer)
    this.key = firingId(timer)
  }

  get isRecorded(): boolean {
    return this.#durable.deliveryState.timerAt(this.#timer.key)?.dueMs !== this.#timer.dueMs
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
    this.#beats.keepReleased(this.#next.timer)
  }

  failed(outage: Fault | undefined): void {
    this.#beats.retry(this.#timer, outage)
  }

  stuck(fault: StuckFault): void {
    this.#beats.stall(this.#timer, fault)
  }
}
