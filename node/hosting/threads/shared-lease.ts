// The node's lease expiry in shared memory. The main thread writes it; workers check it before each turn.
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Runnable, Scheduler } from '../../../runtime/cell/scheduler.ts'

/** How often a frozen worker checks for renewal: about a fifth of a heartbeat. */
export const leasePollMs = 20

const state = 0
const until = 1
const wallOffset = 2
const level = 3
const states = { never: 0, until: 1 } as const

/**
 * Workers check the clock themselves, so a suspended process sees the expiry on resume without any message. The
 * expiry is the low 32 bits of the main thread's clock in milliseconds. That clock stops while the machine sleeps,
 * so any change of its offset from the wall clock is deducted from the lease.
 */
export class SharedLease {
  readonly words: Int32Array

  /** @param words an existing shared array; a new lease starts revoked */
  constructor(words: Int32Array = new Int32Array(new SharedArrayBuffer(4 * Int32Array.BYTES_PER_ELEMENT))) {
    this.words = words
  }

  /**
   * @param untilMs on the main thread's clock; -Infinity revokes the lease
   * @param wallOffsetMs the wall clock minus the main thread's clock
   */
  extend(untilMs: number, wallOffsetMs = 0): void {
    if (untilMs === -Infinity) {
      Atomics.store(this.words, state, states.never)
      return
    }
    Atomics.store(this.words, until, Math.floor(untilMs) | 0)
    Atomics.store(this.words, wallOffset, Math.round(wallOffsetMs) | 0)
    Atomics.store(this.words, state, states.until)
  }

  /** Kept with the lease, so that a worker knows it before it runs any actor. */
  get formatLevel(): number {
    return Atomics.load(this.words, level)
  }

  set formatLevel(value: number) {
    Atomics.store(this.words, level, value)
  }

  /** @param nowMs by the main thread's clock */
  holds(nowMs: number, wallOffsetMs = 0): boolean {
    if (Atomics.load(this.words, state) === states.never) return false
    const sleptMs = Math.abs((Math.round(wallOffsetMs) - Atomics.load(this.words, wallOffset)) | 0)
    return ((Atomics.load(this.words, until) - Math.ceil(nowMs)) | 0) > sleptMs
  }
}

/** Freezes the scheduler when the lease expires and resumes it on renewal. */
export function enforceLease<R extends Runnable>(
  lease: SharedLease,
  scheduler: Scheduler<R>,
  clock: Clock,
  aheadMs: number,
): void {
  const mayAct = (): boolean => {
    const nowMs = clock.now() + aheadMs
    return lease.holds(nowMs, clock.wall() - nowMs)
  }
  let isPolling = false
  const poll = (): void => {
    clock.alarm(clock.now() + leasePollMs, () => {
      if (!mayAct()) return poll()
      isPolling = false
      scheduler.thaw()
    })
  }
  scheduler.guard(() => {
    const may = mayAct()
    if (may || isPolling) return may
    isPolling = true
    poll()
    return false
  })
}
