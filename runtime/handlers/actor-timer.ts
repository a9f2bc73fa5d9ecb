// In-memory actor timers for `self.after` and `self.every`.
import { closed } from '../cell/cell-flags.ts'
import { Envelope } from '../protocol/envelope.ts'
import { Fault } from '../faults/fault.ts'
import { deliver } from '../messaging/router.ts'
import type { Cell } from '../cell/cell.ts'
import type { Origin } from '../protocol/envelope.ts'
import type { TimerEntry } from '../time/timer-queue.ts'

/** Active timers per actor. */
export const timersMax = 100_000
/** The longest delay of a timer that is not durable: about 24.8 days. */
const delayMsMax = 2_147_483_647

export interface TimerMessage {
  readonly key: string
  readonly name: string
  readonly payload: unknown
}

export interface TimerSchedule {
  readonly delayMs: number
  readonly periodMs?: number
}

/** A timer as plain data. */
export interface CapturedTimer extends TimerMessage {
  readonly periodMs: number | undefined
  /** Negative if overdue; undefined if a one-shot timer has fired and its message is queued. */
  readonly remainingMs: number | undefined
}

/** Sends its message once, or each period; never a second one while the first is unhandled. */
export class ActorTimer implements Origin, TimerEntry {
  dueMs = 0
  seq = 0
  heapIndex = -1
  wanted = true
  readonly isAsk = false
  readonly cause = undefined
  readonly key: string
  readonly #cell: Cell
  readonly #name: string
  readonly #payload: unknown
  readonly #periodMs: number | undefined
  #isUnhandled: boolean

  constructor(cell: Cell, message: TimerMessage, periodMs: number | undefined, isUnhandled: boolean = false) {
    this.#isUnhandled = isUnhandled
    this.#cell = cell
    this.key = message.key
    this.#name = message.name
    this.#payload = message.payload
    this.#periodMs = periodMs
  }

  due(): void {
    const { host, flags } = this.#cell
    // A closed mailbox would turn every firing into a dead letter.
    if ((flags & closed) !== 0) return
    if (this.#periodMs !== undefined) {
      // Fixed rate: firings missed by a busy thread are skipped.
      const missed = Math.floor(Math.max(0, host.clock.now() - this.dueMs) / this.#periodMs)
      host.totals.timerBeatsSkipped += missed
      host.timers.add(this, this.dueMs + (missed + 1) * this.#periodMs)
    }
    if (this.#isUnhandled) {
      host.totals.timerBeatsSkipped++
      return
    }
    this.#isUnhandled = true
    deliver(this.#cell, new Envelope(this.#cell, this.#name, this.#payload, this.#cell, this))
  }

  settle(): void {
    this.#handled()
  }

  refuse(): void {
    this.#handled()
  }

  /** Resumes the timer, first firing after `remainingMs`. */
  resumeIn(remainingMs: number): void {
    const { timers, clock } = this.#cell.host
    timers.add(this, clock.now() + remainingMs)
  }

  capture(nowMs: number): CapturedTimer {
    const remainingMs = this.heapIndex < 0 ? undefined : this.dueMs - nowMs
    return {
      key: this.key,
      name: this.#name,
      payload: this.#payload,
      periodMs: this.#periodMs,
      remainingMs,
    }
  }

  cancel(): void {
    this.wanted = false
    this.#cell.host.timers.remove(this)
  }

  #handled(): void {
    this.#isUnhandled = false
    if (this.#periodMs === undefined && this.wanted) this.#cell.extrasIfAny?.timers?.delete(this.key)
  }
}

/**
 * Starts a timer, replacing any with the same key.
 * @throws {Fault} `timer-invalid` `timers-full` `message-unknown`
 */
export function startTimer(cell: Cell, message: TimerMessage, time: TimerSchedule): void {
  checkTimer(cell, message, time)
  const timers = (cell.extras.timers ??= new Map<string, ActorTimer>())
  timers.get(message.key)?.cancel()
  const tick = new ActorTimer(cell, message, time.periodMs)
  timers.set(message.key, tick)
  cell.host.timers.add(tick, cell.host.clock.now() + time.delayMs)
}

/** Recreates a captured timer without starting it. */
export function restoreTimer(cell: Cell, timer: CapturedTimer, isUnhandled: boolean): ActorTimer {
  const tick = new ActorTimer(cell, timer, timer.periodMs, isUnhandled)
  const timers = (cell.extras.timers ??= new Map<string, ActorTimer>())
  timers.set(timer.key, tick)
  return tick
}

export function timersOf(cell: Cell): ActorTimer[] {
  // Only this module adds entries.
  return [...(cell.extrasIfAny?.timers?.values() ?? [])] as ActorTimer[]
}

/** Returns whether the timer existed. */
export function cancelTimer(cell: Cell, key: string): boolean {
  const timers = cell.extrasIfAny?.timers
  const tick = timers?.get(key)
  if (timers === undefined || tick === undefined) return false
  tick.cancel()
  timers.delete(key)
  return true
}

export function cancelAllTimers(cell: Cell): void {
  const timers = cell.extrasIfAny?.timers
  if (timers === undefined) return
  for (const tick of timers.values()) tick.cancel()
  timers.clear()
}

/** @throws {Fault} `message-unknown` `timer-invalid` `timers-full` */
export function checkTimer(cell: Cell, message: TimerMessage, time: TimerSchedule): void {
  const attempt = `Cannot start timer "${message.key}" of "${cell.path}"`
  if (!cell.definition.understands(message.name)) {
    throw new Fault('message-unknown', `${attempt}: no behaviour has a message "${message.name}"`, {
      hint: `Use one of: ${cell.definition.messages().join(', ')}.`,
    })
  }
  const isPeriod = time.periodMs !== undefined
  const ms = time.periodMs ?? time.delayMs
  if (!Number.isFinite(ms) || ms < (isPeriod ? 1 : 0) || ms > delayMsMax) {
    throw new Fault(
      'timer-invalid',
      `${attempt}: ${String(ms)} is not a time of ${isPeriod ? 1 : 0} to ${delayMsMax} ms`,
      {
        hint: 'Give the time in milliseconds. A longer timer needs { durable: true }.',
      },
    )
  }
  const timers = cell.extrasIfAny?.timers
  if (timers !== undefined && timers.size >= timersMax && !timers.has(message.key)) {
    throw new Fault('timers-full', `${attempt}: it has ${timers.size} of ${timersMax} timers`, {
      hint: 'Reuse a key, or handle several tasks with one timer.',
    })
  }
}
