// Polls the journal and activates entities that have due reminders or undelivered reliable messages.
import { pause } from '../../../runtime/time/pause.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Journal, WakeTime } from '../../../runtime/contracts/journal.ts'

/** Due entries that each of the two scans of a poll reads. */
export const wakesAtOnceMax = 1_000
/** Minimum poll interval, which batches journal changes. */
export const reminderPollMsMin = 1_000
/** Maximum poll interval, because due times use the wall clock, which can jump. */
export const reminderPollMsMax = 60_000
/** Pages that a scan reads to get past entities whose work is stuck. */
const restingPages = 10
/** In a burst, the next page follows once no more than this share of a page is unfinished. */
const stragglerShare = 0.1
const checkEveryMs = 10
/** The rest of a page is checked after this time, even if its last entity has not finished. */
const slowEntityMs = 300

export interface ReminderPollerDeps {
  readonly clock: Clock
  readonly journal: Journal
  /** Activates an entity. Returns whether the path is an entity's. */
  wake(path: string): boolean
  /** Entities that the first poll activates ahead of their time. */
  readonly early?: { readonly byMs: number; includes(path: string): boolean }
  readonly stuck?: { isResting(path: string): boolean; isElsewhere?(path: string): boolean }
  /** Each takes a step after each poll, and returns whether it has more to do. */
  readonly sweeps?: readonly { step(): Promise<boolean> }[] | undefined
}

interface Scan {
  readonly last: WakeTime | undefined
  readonly after: WakeTime | undefined
  readonly woken: readonly string[]
  readonly isComplete: boolean
}

/**
 * Entries of stopped roots and of replicas can stay due forever. Two cursors keep them from blocking the others: one
 * follows newly due entries, and one sweeps all due entries repeatedly. A burst is left to the sweep.
 */
export class ReminderPoller {
  readonly #deps: ReminderPollerDeps
  #alarm: Alarm | undefined = undefined
  #alarmMs = Infinity
  #unsubscribe: (() => void) | undefined = undefined
  #recent: WakeTime | undefined = undefined
  #swept: WakeTime | undefined = undefined
  #isHurrying = false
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
      this.#recent = recent.isComplete ? recent.last : { id: '', wakeMs: nowMs + 1 }
      if (this.#isHurrying) return this.#pollIn(reminderPollMsMin)
      const sweep = await this.#scan(nowMs, this.#swept)
      const isPartial = this.#swept !== undefined || !sweep.isComplete
      this.#swept = sweep.isComplete ? undefined : sweep.last
      const [next] = await journal.wakes(Infinity, 1, recent.last)
      // A due entity is checked again soon: its activation may fail, or its shard may move here.
      const pauseMs = isPartial || sweep.woken.length > 0 ? 0 : (next?.wakeMs ?? Infinity) - nowMs
      this.#pollIn(Math.min(reminderPollMsMax, Math.max(reminderPollMsMin, pauseMs)))
      await this.#hurry(sweep)
      for (const other of this.#deps.sweeps ?? []) if (await other.step()) this.#pollIn(reminderPollMsMin)
    } catch {
      // Journal failures are reported to writers, and a closed journal is not an error here.
      this.#pollIn(reminderPollMsMax)
    }
  }

  async #hurry(first: Scan): Promise<void> {
    if (this.#isHurrying || first.isComplete) return
    this.#isHurrying = true
    try {
      for (let sweep = first; !sweep.isComplete && (await this.#finishesSoon(sweep));) {
        sweep = await this.#scan(this.#deps.clock.wall(), sweep.last)
        this.#swept = sweep.isComplete ? undefined : sweep.last
      }
    } finally {
      this.#isHurrying = false
    }
  }

  /** A wake has finished when its entry is gone. Other nodes' entries may stay forever, and are no reason to hurry. */
  async #finishesSoon({ after, last, woken }: Scan): Promise<boolean> {
    const { clock, journal, stuck } = this.#deps
    const own = new Set(woken.filter((id) => stuck?.isElsewhere?.(id) !== true))
    if (own.size === 0 || last === undefined) return false
    const newest = { id: [...own].at(-1) ?? '', wakeMs: last.wakeMs }
    const untilMs = clock.now() + reminderPollMsMin
    for (let waitMs = checkEveryMs; clock.now() + waitMs < untilMs && !this.#isClosed; waitMs *= 2) {
      await pause(clock, waitMs)
      await this.#awaitWake(newest, Math.min(untilMs, clock.now() + slowEntityMs))
      const due = await journal.wakes(last.wakeMs, wakesAtOnceMax, after)
      if (due.filter(({ id }) => own.has(id)).length <= stragglerShare * own.size) return true
    }
    return false
  }

  /** One head is far cheaper to read than a page of entries, which takes a pass over all unindexed records. */
  async #awaitWake({ id, wakeMs }: WakeTime, untilMs: number): Promise<void> {
    const { clock, journal } = this.#deps
    while (clock.now() < untilMs && !this.#isClosed) {
      if (((await journal.head(id))?.wakeMs ?? Infinity) > wakeMs) return
      await pause(clock, checkEveryMs)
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
    const woken: string[] = []
    let [last, room] = [after, wakesAtOnceMax]
    for (let page = 0; page < restingPages && room > 0; page++) {
      const due = await journal.wakes(nowMs, room, last)
      const others = due.filter(({ id }) => stuck?.isResting(id) !== true)
      if (!this.#isClosed) woken.push(...others.map(({ id }) => id).filter((id) => wake(id)))
      last = due.at(-1) ?? last
      if (due.length < room) return { after, last, woken, isComplete: true }
      room -= others.length
    }
    return { after, last, woken, isComplete: false }
  }
}
