// Measures whether this node is slow: its process pauses, its disk syncs slowly, or its database commits slowly.
import { nextTickMs } from '../../../runtime/scheduling/next-tick.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { SyncTimes } from '../../journal/sync-timer.ts'

/** A sync or commit that takes longer counts as slow. */
export const slowSyncMs = 500
const slowSyncsForMs = 5_000
const longPauseMs = 1_000
const pausesKeptMs = 60_000
const repeatedPauses = 2
/** Loading the apps blocks a starting node. */
const warmUpMs = 10_000
const sampleEveryMs = 200

/** Why a node works, but slowly. */
export interface Slowness {
  readonly cause: 'disk' | 'pauses' | 'database'
  /** Completes "The node is slow: …". */
  readonly message: string
  readonly hint: string
}

/** What a node tells a slow peer, which compares itself with it. */
export interface SpeedReport {
  readonly syncMs: number
  /** Long pauses within the last minute. */
  readonly pauses: number
}

export interface SlownessMeterDeps {
  readonly clock: Clock
  /** Undefined without a journal on a local disk. */
  readonly syncTimes?: SyncTimes | undefined
  /** Undefined without a database. */
  commitMs(): number | undefined
  sampled(): void
}

export class SlownessMeter {
  /** When the last long pause or slow sync was seen. */
  lastSymptomMs: number = -Infinity
  readonly #deps: SlownessMeterDeps
  #pauses: { readonly endMs: number; readonly lengthMs: number }[] = []
  /** Since when probes have run without a fast result. */
  #probedSinceMs: number | undefined
  #isProbing = false
  #alarm: Alarm | undefined

  constructor(deps: SlownessMeterDeps) {
    this.#deps = deps
  }

  /** How long a write currently takes to become durable on this node's disk, or in its database. */
  get syncMs(): number {
    return Math.round(this.#deps.commitMs() ?? this.#deps.syncTimes?.appendMs ?? 0)
  }

  get slowness(): Slowness | undefined {
    const { clock, commitMs } = this.#deps
    if (this.#pauses.length >= repeatedPauses) {
      const longestMs = Math.round(Math.max(...this.#pauses.map(({ lengthMs }) => lengthMs)))
      return {
        cause: 'pauses',
        message: `its main thread paused ${this.#pauses.length} times within a minute, for up to ${longestMs} ms`,
        hint: 'Check for CPU limits, swapping, and long synchronous work on the main thread.',
      }
    }
    if (this.#probedSinceMs !== undefined && clock.now() - this.#probedSinceMs >= slowSyncsForMs)
      return {
        cause: 'disk',
        message: `its disk takes ${this.syncMs} ms to sync a write`,
        hint: "Check the volume's latency and I/O limits, and what else writes to it.",
      }
    if ((commitMs() ?? 0) <= slowSyncMs) return undefined
    return {
      cause: 'database',
      message: `PostgreSQL takes ${this.syncMs} ms to commit`,
      hint: "Check the database's disk, its synchronous standby, and the network to it.",
    }
  }

  start(): void {
    this.#schedule(this.#deps.clock.now() + warmUpMs)
  }

  /** Tests the disk first, because an idle node does not know that its disk is slow too. */
  async report(): Promise<SpeedReport> {
    return { syncMs: (await this.#deps.syncTimes?.probe()) ?? 0, pauses: this.#pauses.length }
  }

  /** Appends are also slow under load, so only probes decide whether the disk is slow. */
  async probe(): Promise<void> {
    const { clock, syncTimes } = this.#deps
    if (this.#isProbing || syncTimes === undefined) return
    this.#isProbing = true
    this.#probedSinceMs ??= clock.now()
    if ((await syncTimes.probe()) > slowSyncMs) this.lastSymptomMs = clock.now()
    else this.#probedSinceMs = undefined
    this.#isProbing = false
  }

  close(): void {
    this.#alarm?.cancel()
  }

  #schedule(warmMs: number): void {
    const { clock, syncTimes, sampled } = this.#deps
    const dueMs = nextTickMs(clock.now(), sampleEveryMs)
    this.#alarm = clock.alarm(dueMs, () => {
      const nowMs = clock.now()
      this.#schedule(warmMs)
      this.#pauses = this.#pauses.filter(({ endMs }) => nowMs - endMs < pausesKeptMs)
      if (nowMs - dueMs > longPauseMs && dueMs >= warmMs) {
        this.#pauses.push({ endMs: nowMs, lengthMs: nowMs - dueMs })
        this.lastSymptomMs = nowMs
      }
      if (this.#probedSinceMs !== undefined || (syncTimes?.appendMs ?? 0) > slowSyncMs) void this.probe()
      sampled()
    })
  }
}
