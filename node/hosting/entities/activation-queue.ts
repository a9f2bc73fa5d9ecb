// A FIFO queue of requests waiting for activation capacity.
import { Deadline } from '../../../runtime/time/timer-queue.ts'
import { outsideOfActors } from '../../../runtime/cell/context.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Host } from '../../../runtime/cell/cell.ts'

/** Requests that wait on one node for room to activate an entity. */
export const activationWaitersMax = 10_000
/** Poll interval for entities becoming idle. A stopped entity triggers a retry immediately. */
const retryMs = 50

export interface Waiter {
  readonly path: string
  readonly dueMs: number
  /** Retries; returns true to leave the queue. */
  attempt(): boolean
  /** Called on timeout. */
  expire(): void
}

export class ActivationQueue {
  readonly #host: Host
  readonly #deadline: Deadline
  readonly #retryCallback: () => void = outsideOfActors(() => this.#retry())
  #waiters: Waiter[] = []
  #isRetryScheduled = false

  constructor(host: Host) {
    this.#host = host
    this.#deadline = new Deadline(outsideOfActors(() => this.#retry()))
  }

  get count(): number {
    return this.#waiters.length
  }

  get isFull(): boolean {
    return this.#waiters.length >= activationWaitersMax
  }

  /** Whether the entity has waiters, which later requests must queue behind. */
  has(path: string): boolean {
    return this.#waiters.some((waiter) => waiter.path === path)
  }

  /** The caller must check `isFull` first. */
  add(waiter: Waiter): void {
    this.#waiters.push(waiter)
    this.#arm()
  }

  /** Serves the waiters of an entity that is now active. */
  serve(path: string): void {
    const served = this.#waiters.filter((waiter) => waiter.path === path)
    if (served.length === 0) return
    this.#waiters = this.#waiters.filter((waiter) => waiter.path !== path)
    for (const waiter of served) waiter.attempt()
  }

  /** Schedules a retry of all waiters in a microtask. */
  scheduleRetry(): void {
    if (this.#waiters.length === 0 || this.#isRetryScheduled) return
    this.#isRetryScheduled = true
    this.#host.clock.soon(this.#retryCallback)
  }

  #retry(): void {
    this.#isRetryScheduled = false
    const nowMs = this.#host.clock.now()
    const waiting = this.#waiters
    const stay: Waiter[] = []
    const blocked = new Set<string>()
    // Waiters added during the retries go to the back.
    this.#waiters = []
    for (const waiter of waiting) {
      if (!blocked.has(waiter.path) && waiter.attempt()) continue
      if (waiter.dueMs <= nowMs) {
        waiter.expire()
        continue
      }
      blocked.add(waiter.path)
      stay.push(waiter)
    }
    this.#waiters = [...stay, ...this.#waiters]
    this.#arm()
  }

  #arm(): void {
    if (this.#waiters.length === 0 || this.#deadline.heapIndex >= 0) return
    const nowMs = this.#host.clock.now()
    const dueMs = this.#waiters.reduce((least, waiter) => Math.min(least, waiter.dueMs), nowMs + retryMs)
    this.#host.timers.add(this.#deadline, Math.max(nowMs + 1, dueMs))
  }
}

export function offersFull(path: string, count: number): Fault {
  return new Fault(
    'offers-full',
    `Cannot offer to "${path}": ${count} of ${activationWaitersMax} offers are waiting for an activation`,
    { hint: 'Slow the callers down; each offer must be awaited before the next.' },
  )
}
