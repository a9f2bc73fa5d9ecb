// Polls the journal and activates entities that have due reminders or undelivered reliable messages.
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { Journal, WakeTime } from '../../runtime/contracts/journal.ts'

/** Due entries that each of the two scans of a poll reads. */
export const wakesAtOnceMax = 1_000
/** Minimum poll interval, which batches journal changes. */
export const reminderPollMsMin = 1_000
/** Maximum poll interval, because due times use the wall clock, which can jump. */
export const reminderPollMsMax = 60_000
/** Pages that a scan reads to get past entities whose work is stuck. */
const restingPages = 10

export interface ReminderPollerDeps {
  readonly clock: Clock
  readonly journal: Journal
  /** Activates an entity. Returns whether the path is an entity's. */
  wake(path: string): boolean
  /** Entities that the first poll activates ahead of their time. */
  readonly early?: { readonly byMs: number; includes(path: string): boolean }
  readonly stuck?: { isResting(path: string): boolean }
}

interface Scan {
  readonly last: WakeTime | undefined
  readonly entities: number
  readonly isComplete: boolean
}

/**
 * Entries of stopped roots and of replicas can stay due forever. Two cursors keep them from blocking the others: one
 * follows newly due entries, and one sweeps all due entries repeatedly.
 */
export class ReminderPoller {
  readonly #deps: ReminderPollerDeps
  #alarm: Alarm | undefined = undefined
  #alarmMs = Infinity
  #unsubscribe: (() => void) | undefined = undefined
  #recent: WakeTime | undefined = undefined
  #swept: WakeTime | undefined = undefined
  #isClosed = false

  constructor(deps: ReminderPollerDeps) {
    this.#deps = deps
  }

  /** Polls now and after journal appends. Idempotent. */
  start(): void {
    if (this.#unsubscribe !== undefined || this.#isClosed) return
    const { journal } = this.#deps
    const changed = (): void => this.#pollIn(reminderPollMsMin)
    this.#unsubscribe = journal.onWakes?.(changed) ?? journal.onTip(changed)
    this.#pollIn(0)
  }

  /** For a caller that knows that the wall clock has jumped. */
  pollNow(): void {
    this.#pollIn(0)
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
    this.#unsubscribe?.()
  }

  #pollIn(pauseMs: number): void {
    const { clock } = this.#deps
    const atMs = clock.now() + pauseMs
    if (this.#isClosed || atMs >= this.#alarmMs) return
    this.#alarm?.cancel()
    this.#alarmMs = atMs
    this.#alarm = clock.alarm(atMs, () => {
      this.#alarmMs = Infinity
      void this.#poll()
    })
  }

  async #poll(): Promise<void> {
    const { clock, journal } = this.#deps
    const nowMs = clock.wall()
    try {
      if (this.#recent === undefined) await this.#wakeEarly(nowMs)
      const recent = await this.#scan(nowMs, this.#recent ?? { id: '', wakeMs: nowMs })
      this.#recent = recent.last
      const sweep = await this.#scan(nowMs, this.#swept)
      const isPartial = this.#swept !== undefined || !sweep.isComplete
      this.#swept = sweep.isComplete ? undefined : sweep.last
      const [next] = await journal.wakes(Infinity, 1, recent.last)
      // A due entity is checked again soon: its activation may fail, or its shard may move here.
      const pauseMs = isPartial || sweep.entities > 0 ? 0 : (next?.wakeMs ?? Infinity) - nowMs
      this.#pollIn(Math.min(reminderPollMsMax, Math.max(reminderPollMsMin, pauseMs)))
    } catch {
      // Journal failures are reported to writers, and a closed journal is not an error here.
      this.#pollIn(reminderPollMsMax)
    }
  }

  async #wakeEarly(nowMs: number): Promise<void> {
    const { journal, wake, early } = this.#deps
    if (early === undefined) return
    for (const { id } of await journal.wakes(nowMs + early.byMs, wakesAtOnceMax, { id: '', wakeMs: nowMs }))
      if (!this.#isClosed && early.includes(id)) wake(id)
  }

  async #scan(nowMs: number, after: WakeTime | undefined): Promise<Scan> {
    const { journal, wake, stuck } = this.#deps
    let [last, entities, room] = [after, 0, wakesAtOnceMax]
    for (let page = 0; page < restingPages && room > 0; page++) {
      const due = await journal.wakes(nowMs, room, last)
      const others = due.filter(({ id }) => stuck?.isResting(id) !== true)
      if (!this.#isClosed) entities += others.filter(({ id }) => wake(id)).length
      last = due.at(-1) ?? last
      if (due.length < room) return { last, entities, isComplete: true }
      room -= others.length
    }
    return { last, entities, isComplete: false }
  }
}
