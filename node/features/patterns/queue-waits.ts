// Counts the waits for a queue as operations, and counts them as expired while the queue is blocked.
import { nextRateChangeMs } from './queue-state.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { QueueState } from './queue-state.ts'

/** A queue is blocked if no slot has changed hands for this long, and for ten times the longest use of a slot. */
const blockedMs = 15_000
/** The same while no use has ended on this node, so that the usual duration is unknown. */
const firstUseMs = 900_000
const expiredPerCheck = 100

export class QueueWaits {
  readonly #host: Host
  readonly #queue: string
  /** When each request began to wait or, once admitted, to hold its slot. */
  readonly #sinceMs = new Map<string, number>()
  #progressMs = 0
  #longestUseMs: number | undefined

  constructor(host: Host, queue: string) {
    this.#host = host
    this.#queue = queue
  }

  /** The queue may have run on another node meanwhile. */
  activated(): void {
    this.#sinceMs.clear()
    this.#progressMs = this.#host.clock.now()
  }

  requested(id: string): void {
    this.#sinceMs.set(id, this.#host.clock.now())
  }

  admitted(id: string): void {
    this.#host.operations.begin(this.#queue, '(wait)', this.#queue, this.#sinceMs.get(id)).end()
    this.#progressMs = this.#host.clock.now()
    this.#sinceMs.set(id, this.#progressMs)
  }

  released(id: string, wasAdmitted: boolean): void {
    const sinceMs = this.#sinceMs.get(id)
    this.#sinceMs.delete(id)
    if (!wasAdmitted) return
    this.#progressMs = this.#host.clock.now()
    if (sinceMs !== undefined)
      this.#longestUseMs = Math.max(this.#longestUseMs ?? 0, this.#progressMs - sinceMs)
  }

  check(state: QueueState): void {
    const { clock, operations } = this.#host
    const limitMs =
      this.#longestUseMs === undefined ? firstUseMs : Math.max(blockedMs, 10 * this.#longestUseMs)
    const [holder] = state.holders.values()
    const waitsForRate = nextRateChangeMs(state, clock.wall()) !== Infinity
    if (holder === undefined || waitsForRate || clock.now() - this.#progressMs < limitMs) return
    const fault = {
      code: 'work-expired',
      message: `The queue is blocked: "${holder.run}" does not release its slot`,
    }
    for (const id of state.priorities.keys().take(expiredPerCheck))
      operations.begin(this.#queue, '(wait)', this.#queue, this.#sinceMs.get(id)).end(fault)
  }
}
