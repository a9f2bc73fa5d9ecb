// Measures whether this node is slow: its main thread pauses or lags, or its disk, database or network is slow.
import { nextTickMs } from '../../../runtime/time/next-tick.ts'
import { isTooFarToLead } from '../../../runtime/cluster/failure/timing.ts'
import { describeSlowLink } from './slow-link.ts'
import type { SlowLink } from './slow-link.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { SyncTimes } from '../../journal/sync-timer.ts'

/** A sync or commit that takes longer counts as slow. */
const slowSyncMs = 500
const slowSyncsForMs = 5_000
const longPauseMs = 1_000
const pausesKeptMs = 60_000
const repeatedPauses = 2
/** Loading the apps blocks a starting node. */
const warmUpMs = 10_000
const sampleEveryMs = 200
/** Five seconds on a healthy node, and longer on a node that lags. */
const samplesKept = 25
const recentSamples = 5
/** A write takes about ten turns of the event loop, so it needs a second when each turn is this late. */
const longLagMs = 100
/** How many times faster than a slow node a healthy peer is. */
const peerSpeedup = 5

/** Why a node works, but slowly. */
export interface Slowness {
  readonly cause: 'disk' | 'pauses' | 'database' | 'link'
  /** Completes "The node is slow: …". */
  readonly message: string
  readonly hint: string
}

/** What a node tells a slow peer, which compares itself with it. */
export interface SpeedReport {
  readonly syncMs: number
  /** Long pauses within the last minute. */
  readonly pauses: number
  /** The median delay of its main thread's timers. */
  readonly lagMs: number
  /** To a majority of the voters. Absent while it is being measured. */
  readonly roundTripMs?: number | undefined
}

export interface SlownessMeterDeps {
  readonly clock: Clock
  /** Undefined without a journal on a local disk. */
  readonly syncTimes?: SyncTimes | undefined
  /** Undefined without a database. */
  commitMs(): number | undefined
  roundTripMs(): number | undefined
  slowLink(): SlowLink | undefined
  sampled(): void
}

export class SlownessMeter {
  /** When the last long pause, lasting lag or slow sync was seen. */
  lastSymptomMs: number = -Infinity
  readonly #deps: SlownessMeterDeps
  #pauses: { readonly endMs: number; readonly lengthMs: number }[] = []
  #samples = Array.from({ length: samplesKept }, () => ({ lagMs: 0, commitMs: 0 }))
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
    const hint = 'Check for CPU limits, swapping, and long synchronous work on the main thread.'
    if (this.#pauses.length >= repeatedPauses) {
      const longestMs = Math.round(Math.max(...this.#pauses.map(({ lengthMs }) => lengthMs)))
      return {
        cause: 'pauses',
        message: `its main thread paused ${this.#pauses.length} times within a minute, for up to ${longestMs} ms`,
        hint,
      }
    }
    const lagMs = this.#lagMs(samplesKept)
    if (lagMs > longLagMs)
      return { cause: 'pauses', message: `its main thread is saturated, and runs ${lagMs} ms late`, hint }
    // Syncs and commits are timed on the main thread, so its lag would be blamed on them.
    if (this.#lagMs(recentSamples) > longLagMs) return undefined
    if (this.#probedSinceMs !== undefined && clock.now() - this.#probedSinceMs >= slowSyncsForMs)
      return {
        cause: 'disk',
        message: `its disk takes ${this.syncMs} ms to sync a write`,
        hint: "Check the volume's latency and I/O limits, and what else writes to it.",
      }
    const link = this.#deps.slowLink()
    if (link !== undefined) return { cause: 'link', ...describeSlowLink(link) }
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
    const syncMs = (await this.#deps.syncTimes?.probe()) ?? Math.max(...this.#commitTimes())
    return {
      syncMs,
      pauses: this.#pauses.length,
      lagMs: this.#lagMs(samplesKept),
      roundTripMs: this.#deps.roundTripMs(),
    }
  }

  /** Whether the peer is healthy, and much faster in what makes this node slow. */
  isSlowerThan(peer: SpeedReport, { cause }: Slowness): boolean {
    if (peer.pauses > 0 || peer.syncMs > slowSyncMs || peer.lagMs > longLagMs) return false
    switch (cause) {
      case 'pauses':
        return this.#pauses.length >= repeatedPauses || peer.lagMs * peerSpeedup < this.#lagMs(samplesKept)
      case 'disk':
        return peer.syncMs * peerSpeedup < this.syncMs
      case 'link':
        return (
          peer.roundTripMs !== undefined &&
          !isTooFarToLead(peer.roundTripMs, this.#deps.slowLink()?.leaseMs ?? 0)
        )
      case 'database':
        // The nodes notice a change of the database at different moments. So this node's best time of the last
        // seconds is compared with the peer's worst, and only a slow link of its own makes the difference.
        return Math.max(slowSyncMs, peer.syncMs * peerSpeedup) < Math.min(...this.#commitTimes())
    }
  }

  /** Whether there was no symptom for that long, and no probe of the disk is overdue. */
  isWellFor(durationMs: number): boolean {
    return this.slowness?.cause !== 'disk' && this.#deps.clock.now() - this.lastSymptomMs >= durationMs
  }

  /** After a recovery, the pauses that caused the drain must not cause another. */
  forgetPauses(): void {
    this.#pauses = []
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

  /** The median of the latest samples, which one long pause does not raise. */
  #lagMs(count: number): number {
    const lags = this.#samples.slice(-count).map(({ lagMs }) => lagMs)
    return Math.round(lags.toSorted((a, b) => a - b)[Math.floor(count / 2)] ?? 0)
  }

  #commitTimes(): number[] {
    return this.#samples.map(({ commitMs }) => commitMs)
  }

  #schedule(warmMs: number): void {
    const { clock, commitMs, syncTimes, sampled } = this.#deps
    const dueMs = nextTickMs(clock.now(), sampleEveryMs)
    this.#alarm = clock.alarm(dueMs, () => {
      const nowMs = clock.now()
      this.#schedule(warmMs)
      this.#pauses = this.#pauses.filter(({ endMs }) => nowMs - endMs < pausesKeptMs)
      const sample = { lagMs: dueMs >= warmMs ? nowMs - dueMs : 0, commitMs: commitMs() ?? 0 }
      this.#samples = [...this.#samples.slice(1), sample]
      const isPause = sample.lagMs > longPauseMs
      if (isPause) this.#pauses.push({ endMs: nowMs, lengthMs: sample.lagMs })
      if (isPause || sample.commitMs > slowSyncMs || this.#lagMs(samplesKept) > longLagMs)
        this.lastSymptomMs = nowMs
      if (this.#probedSinceMs !== undefined || (syncTimes?.appendMs ?? 0) > slowSyncMs) void this.probe()
      sampled()
    })
  }
}
