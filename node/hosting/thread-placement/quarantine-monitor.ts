// Samples CPU use per root and moves CPU hogs to the quarantine thread.
import { Deadline } from '../../../runtime/time/timer-queue.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { findHogs } from './quarantine-policy.ts'
import { ratesOf } from './root-rates.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { WorkerPool } from '../threads/worker-pool.ts'
import type { Hog, QuarantinePolicy } from './quarantine-policy.ts'
import type { ThreadLoadSample } from './root-rates.ts'
import type { ThreadLoad } from './root-load.ts'

/** A root must exceed the threshold in every sample of the window. */
const samplesPerWindow = 4
/** Minimum sampling interval; each sample visits all actors. */
const sampleMsMin = 250

export interface QuarantineDeps {
  readonly host: Host
  readonly workerPool: WorkerPool
  readonly policy: QuarantinePolicy
  /**
   * Fetches a thread's load per root.
   * @throws {Fault} `thread-lost`
   */
  shares(thread: number): Promise<ThreadLoad>
  move(path: string, slot: number): Promise<unknown>
}

export class QuarantineMonitor {
  readonly #deps: QuarantineDeps
  readonly #intervalMs: number
  readonly #next: Deadline = new Deadline(() => void this.#sample())
  #seen: readonly ThreadLoadSample[] = []
  #since: ReadonlyMap<string, number> = new Map()
  #isClosed = false

  constructor(deps: QuarantineDeps) {
    this.#deps = deps
    this.#intervalMs = Math.max(sampleMsMin, deps.policy.forMs / samplesPerWindow)
    this.#wait()
  }

  close(): void {
    this.#isClosed = true
    this.#deps.host.timers.remove(this.#next)
  }

  #wait(): void {
    const { timers, clock } = this.#deps.host
    if (!this.#isClosed) timers.add(this.#next, clock.now() + this.#intervalMs)
  }

  async #sample(): Promise<void> {
    const { policy, host } = this.#deps
    try {
      const seen = await this.#sharesOfAll()
      const { hogs, since } = findHogs(ratesOf(this.#seen, seen), this.#since, {
        policy,
        nowMs: host.clock.now(),
      })
      this.#seen = seen
      this.#since = since
      // Move sequentially, since each move pauses a root.
      for (const hog of hogs) if (!this.#isClosed) await this.#quarantine(hog)
    } catch (error) {
      // Thread loss is handled elsewhere; retry at the next sample.
      if (!Fault.is(error)) throw error
    }
    this.#wait()
  }

  /** Samples shared threads only. */
  async #sharesOfAll(): Promise<ThreadLoadSample[]> {
    const { workerPool, shares } = this.#deps
    const asked = workerPool.serving.filter(({ kind, isReady }) => kind === 'shared' && isReady)
    return await Promise.all(asked.map(async ({ slot, id }) => ({ slot, id, data: await shares(id) })))
  }

  async #quarantine({ path, why }: Hog): Promise<void> {
    const { workerPool, move, host } = this.#deps
    const subject = { path }
    try {
      const known = workerPool.serving.find(({ kind, isLost }) => kind === 'quarantine' && !isLost)
      const { slot, ready } = known ?? workerPool.add('quarantine')
      // A new thread has no wire to the source until it is ready.
      await ready.promise
      await move(path, slot)
      const message = `sent to the quarantine thread ${slot}: ${why}`
      host.events.log('warn', subject, message)
    } catch (error) {
      // The next sample retries the move.
      const { code } = Fault.wrap(error, 'move-failed', `Cannot move "${path}"`)
      host.events.log('warn', subject, `stays, though ${why}: ${code}`)
    }
  }
}
