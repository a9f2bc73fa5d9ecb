// Samples CPU use per root and moves CPU hogs to the quarantine thread.
import { Deadline } from '../../runtime/deadline.ts'
import { Fault } from '../../runtime/fault.ts'
import { findHogs } from './quarantine.ts'
import { ratesOf } from './root-rates.ts'
import type { Host } from '../../runtime/cell.ts'
import type { Crew } from './crew.ts'
import type { Hog, QuarantinePolicy } from './quarantine.ts'
import type { ThreadShares } from './root-rates.ts'
import type { Shares } from './shares.ts'

/** A root must exceed the threshold in every sample of the window. */
const looksInTime = 4
/** Minimum sampling interval; each sample visits all actors. */
const lookMsMin = 250

export interface QuarantineParts {
  readonly host: Host
  readonly crew: Crew
  readonly policy: QuarantinePolicy
  /**
   * Fetches a thread's load per root.
   * @throws {Fault} `thread-lost`
   */
  shares(thread: number): Promise<Shares>
  move(path: string, slot: number): Promise<unknown>
}

export class QuarantineWatch {
  readonly #parts: QuarantineParts
  readonly #lookMs: number
  readonly #next: Deadline = new Deadline(() => void this.#look())
  #seen: readonly ThreadShares[] = []
  #since: ReadonlyMap<string, number> = new Map()
  #isClosed = false

  constructor(parts: QuarantineParts) {
    this.#parts = parts
    this.#lookMs = Math.max(lookMsMin, parts.policy.forMs / looksInTime)
    this.#wait()
  }

  close(): void {
    this.#isClosed = true
    this.#parts.host.timers.remove(this.#next)
  }

  #wait(): void {
    const { timers, clock } = this.#parts.host
    if (!this.#isClosed) timers.add(this.#next, clock.now() + this.#lookMs)
  }

  async #look(): Promise<void> {
    const { policy, host } = this.#parts
    try {
      const seen = await this.#sharesOfAll()
      const { hogs, since } = findHogs(ratesOf(this.#seen, seen), this.#since, {
        policy,
        nowMs: host.clock.now(),
      })
      this.#seen = seen
      this.#since = since
      // Move sequentially, since each move pauses a root.
      for (const hog of hogs) if (!this.#isClosed) await this.#sendAway(hog)
    } catch (error) {
      // Thread loss is handled elsewhere; retry at the next sample.
      if (!Fault.is(error)) throw error
    }
    this.#wait()
  }

  /** Samples shared threads only. */
  async #sharesOfAll(): Promise<ThreadShares[]> {
    const { crew, shares } = this.#parts
    const asked = crew.serving.filter(({ kind, isReady }) => kind === 'shared' && isReady)
    return await Promise.all(asked.map(async ({ slot, id }) => ({ slot, id, data: await shares(id) })))
  }

  async #sendAway({ path, why }: Hog): Promise<void> {
    const { crew, move, host } = this.#parts
    const subject = { path }
    try {
      const known = crew.serving.find(({ kind, isLost }) => kind === 'quarantine' && !isLost)
      const { slot, ready } = known ?? crew.add('quarantine')
      // A new thread has no wire to the source until it is ready.
      await ready.promise
      await move(path, slot)
      const message = `sent to the quarantine thread ${slot}: ${why}`
      host.events.emit('log', subject, { level: 'warn', message })
    } catch (error) {
      // The next sample retries the move.
      const { code } = Fault.wrap(error, 'move-failed', `Cannot move "${path}"`)
      host.events.emit('log', subject, { level: 'warn', message: `stays, though ${why}: ${code}` })
    }
  }
}
