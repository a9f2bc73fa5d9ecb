// Starts roots that failed over to this node. Roots with pending lookups start first.
import { Fault } from '../../../runtime/faults/fault.ts'
import { backoffMs } from '../../../runtime/time/backoff.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'

/** Concurrency of background starts, limited to keep the node responsive. */
export const takeoversAtOnceMax = 32
/** Attempts to start a root after a failover, before its name is released. */
export const takeoverTriesMax = 6
/** Initial retry delay; doubles with each attempt. */
export const takeoverRetryMs = 500

export interface TakeoverDeps {
  readonly clock: Clock
  /** The root's current home in the cluster state. */
  home(rootPath: string): Home | undefined
  member(): number
  /** @throws {Fault} if the root cannot start */
  start(home: Home): Promise<unknown>
  settled(home: Home): void
  /** All attempts failed; the name must be released. */
  failed(home: Home, fault: Fault): void
}

interface Takeover {
  readonly top: string
  /** The previous owner may hold a lease until this time. */
  notBeforeMs: number
  tries: number
  isStarting: boolean
  readonly waiting: (() => void)[]
}

export class Takeovers {
  readonly #deps: TakeoverDeps
  readonly #due = new Map<string, Takeover>()
  #starting = 0
  readonly #alarmTimes = new Set<number>()
  #isClosed = false

  constructor(deps: TakeoverDeps) {
    this.#deps = deps
  }

  /** Number of pending takeovers. */
  get count(): number {
    return this.#due.size
  }

  /** Queues a takeover. @param notBeforeMs when the previous owner's lease expires */
  add(rootPath: string, notBeforeMs: number = -Infinity): void {
    const { clock } = this.#deps
    const known = this.#due.get(rootPath)
    if (known === undefined)
      this.#due.set(rootPath, { top: rootPath, notBeforeMs, tries: 0, isStarting: false, waiting: [] })
    else known.notBeforeMs = Math.max(known.notBeforeMs, notBeforeMs)
    if (notBeforeMs <= clock.now()) clock.later(() => this.#startSome())
    else this.#scheduleAt(notBeforeMs)
  }

  /** Starts a root on demand and calls `run` when it has started or failed. @returns false if no takeover is pending */
  startOnDemand(rootPath: string, run: () => void): boolean {
    const takeover = this.#due.get(rootPath)
    if (takeover === undefined) return false
    takeover.waiting.push(run)
    void this.#start(takeover)
    return true
  }

  close(): void {
    this.#isClosed = true
    for (const takeover of this.#due.values()) this.#end(takeover)
  }

  /** Takeovers with the same start time share one alarm. */
  #scheduleAt(atMs: number): void {
    if (this.#alarmTimes.has(atMs)) return
    this.#alarmTimes.add(atMs)
    this.#deps.clock.alarm(atMs, () => {
      this.#alarmTimes.delete(atMs)
      for (const takeover of this.#due.values()) if (takeover.waiting.length > 0) void this.#start(takeover)
      this.#startSome()
    })
  }

  #isEarly({ notBeforeMs }: Takeover): boolean {
    return this.#deps.clock.now() < notBeforeMs
  }

  #startSome(): void {
    if (this.#isClosed) return
    for (const takeover of this.#due.values()) {
      if (this.#starting >= takeoversAtOnceMax) return
      if (!takeover.isStarting && !this.#isEarly(takeover)) void this.#start(takeover)
    }
  }

  async #start(takeover: Takeover): Promise<void> {
    if (takeover.isStarting || this.#isClosed) return
    const home = this.#deps.home(takeover.top)
    // A non-member (0) must not match unowned roots (also 0).
    const isOurs = home !== undefined && home.member !== 0 && home.member === this.#deps.member()
    if (!isOurs || home.isSettled) {
      this.#end(takeover)
      return
    }
    if (this.#isEarly(takeover)) return
    takeover.isStarting = true
    this.#starting++
    takeover.tries++
    try {
      await this.#deps.start(home)
      this.#deps.settled(home)
      this.#end(takeover)
    } catch (error) {
      this.#retry(takeover, home, Fault.wrap(error, 'start-failed', `Cannot take over "${home.top}"`))
    } finally {
      this.#starting--
      this.#startSome()
    }
  }

  #retry(takeover: Takeover, home: Home, fault: Fault): void {
    if (takeover.tries >= takeoverTriesMax) {
      this.#deps.failed(home, fault)
      this.#end(takeover)
      return
    }
    const { clock } = this.#deps
    // `isStarting` stays set so that nothing bypasses the backoff.
    clock.alarm(clock.now() + backoffMs(takeoverRetryMs, takeover.tries - 1), () => {
      takeover.isStarting = false
      void this.#start(takeover)
    })
  }

  #end(takeover: Takeover): void {
    this.#due.delete(takeover.top)
    for (const run of takeover.waiting.splice(0)) run()
  }
}
