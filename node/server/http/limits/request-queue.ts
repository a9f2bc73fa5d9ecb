// Starts clients' requests in slices, so that a saturated main thread still sends heartbeats and serves other nodes.
// A burst waits for its turn. New requests are refused only once they keep arriving faster than they can be started.
import { setImmediate as nextLoopTurn } from 'node:timers/promises'
import { Fault } from '../../../../runtime/faults/fault.ts'

/** The expected wait for the main thread above which an overloaded node refuses a client's request. */
export const requestWaitMsMax = 3_000
/** Clients' requests that wait for the main thread. */
export const queuedRequestsMax = 100_000
/**
 * A write needs about seven turns of the event loop, and waits for one slice of other requests in each. But actors on the
 * main thread also get a turn after each slice, so short slices leave less of a busy thread to requests. They also cost
 * more CPU, because fewer replies and records share a system call.
 */
const sliceMs = 2
/** Writes that may pass the queue between two slices, since they wait for further turns after their start. */
const passingWritesMost = 2
/** A queue whose oldest request is younger is a burst. */
const standingMs = 1_000
/** A command runs in later microtasks, so its time shows only after all frames of the same packet were admitted. */
const unmeasuredCommandsMost = 4
const newSliceWeight = 0.1

interface Waiting {
  readonly sinceMs: number
  readonly connection: object
  /** Emptied at the start. The tables that a Set has outgrown keep their entries alive until a full collection. */
  start: (() => void) | undefined
}

export class RequestQueue {
  /** In order of arrival. */
  readonly #waiting = new Set<Waiting>()
  /** The last waiting request of each connection that has one. */
  readonly #lastOf = new Map<object, Waiting>()
  #passedWrites = 0
  #oldestSinceMs = 0
  /** When this turn of the event loop started its first request. */
  #sliceSinceMs: number | undefined
  #unmeasured = 0
  /** The time per started request while there is a queue, including the thread's other work. */
  #paceMs = 0
  #isDraining = false

  /**
   * @param isCommand whether it runs an app's code on this thread, and may have arrived together with many others
   * @param connection the requests of one connection start in order
   * @param mayWrite a guess, which lets it pass other connections' requests unless the node is overloaded
   * @returns undefined if the request may start at once
   * @throws {Fault} `service-unavailable`
   */
  admit(isCommand: boolean, connection: object = this, mayWrite: boolean = false): Promise<void> | undefined {
    const nowMs = performance.now()
    if (!this.#isDraining && this.#fitsInSlice(nowMs, isCommand)) return undefined
    const { size } = this.#waiting
    if (size === 0) this.#oldestSinceMs = nowMs
    const isStanding = nowMs - this.#oldestSinceMs > standingMs
    if (mayWrite && !isStanding && this.#passedWrites < passingWritesMost && !this.#lastOf.has(connection)) {
      if (!this.#isDraining) void this.#drain()
      this.#passedWrites++
      return undefined
    }
    const isLongWait = isStanding && size * this.#paceMs > requestWaitMsMax
    if (size >= queuedRequestsMax || isLongWait) throw overloaded(size)
    if (!this.#isDraining) void this.#drain()
    return new Promise((start) => {
      const waiting = { sinceMs: nowMs, connection, start }
      this.#waiting.add(waiting)
      this.#lastOf.set(connection, waiting)
    })
  }

  #fitsInSlice(nowMs: number, isCommand: boolean): boolean {
    if (this.#sliceSinceMs === undefined) {
      this.#sliceSinceMs = nowMs
      setImmediate(() => (this.#sliceSinceMs = undefined))
    }
    if (isCommand && this.#unmeasured++ === 0) queueMicrotask(() => (this.#unmeasured = 0))
    return nowMs - this.#sliceSinceMs < sliceMs && this.#unmeasured <= unmeasuredCommandsMost
  }

  async #drain(): Promise<void> {
    this.#isDraining = true
    await nextLoopTurn()
    let slice = { sinceMs: performance.now(), started: 0 }
    for (const waiting of this.#waiting) {
      this.#waiting.delete(waiting)
      this.#oldestSinceMs = waiting.sinceMs
      waiting.start?.()
      waiting.start = undefined
      slice.started++
      // A tick that is queued from a microtask runs once the request has nothing left to do at once.
      await new Promise<void>((resolve) => process.nextTick(resolve))
      if (this.#lastOf.get(waiting.connection) === waiting) this.#lastOf.delete(waiting.connection)
      if (performance.now() - slice.sinceMs < sliceMs) continue
      this.#passedWrites = 0
      await nextLoopTurn()
      const nowMs = performance.now()
      this.#paceMs += newSliceWeight * ((nowMs - slice.sinceMs) / slice.started - this.#paceMs)
      slice = { sinceMs: nowMs, started: 0 }
    }
    this.#isDraining = false
    this.#passedWrites = 0
  }
}

function overloaded(waiting: number): Fault {
  return new Fault(
    'service-unavailable',
    `Cannot start the request: ${waiting} others wait for the node's main thread`,
    {
      hint: 'It had no effect. Retry later, add nodes, or move computation from commands and routes into actors.',
      details: { isOverload: true, retryAfterMs: Math.round(standingMs * (0.5 + Math.random())) },
    },
  )
}
