// Simulated time: an event queue and node clocks that drift and stall.
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import type { Alarm, Clock } from '../../../../runtime/contracts/clock.ts'

interface LifecycleEvent {
  readonly at: number
  readonly order: number
  readonly run: () => void
}

const loop = new SystemClock()

export class SimulatedTime {
  readonly #heap: LifecycleEvent[] = []
  #order = 0
  now = 0
  events = 0

  at(at: number, run: () => void): void {
    const event = { at: Math.max(at, this.now), order: this.#order++, run }
    const heap = this.#heap
    let i = heap.push(event) - 1
    while (i > 0 && isBefore(event, heap[(i - 1) >> 1]!)) {
      heap[i] = heap[(i - 1) >> 1]!
      i = (i - 1) >> 1
    }
    heap[i] = event
  }

  after(ms: number): Promise<void> {
    return new Promise((resolve) => this.at(this.now + ms, resolve))
  }

  /** Runs events up to a time, draining immediate work after each. */
  async run(until: number, afterEach: () => void): Promise<void> {
    await turn()
    for (let next = this.#heap[0]; next !== undefined && next.at <= until; next = this.#heap[0]) {
      this.#pop()
      this.now = next.at
      this.events++
      next.run()
      await turn()
      afterEach()
    }
    this.now = until
  }

  #pop(): void {
    const heap = this.#heap
    const last = heap.pop()!
    if (heap.length === 0) return
    let i = 0
    for (;;) {
      let child = 2 * i + 1
      if (child >= heap.length) break
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++
      if (!isBefore(heap[child]!, last)) break
      heap[i] = heap[child]!
      i = child
    }
    heap[i] = last
  }
}

function isBefore(a: LifecycleEvent, b: LifecycleEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order)
}

function turn(): Promise<void> {
  return new Promise((resolve) => loop.later(resolve))
}

/** The clock of one node incarnation; it stops on a crash. */
export class NodeClock implements Clock {
  readonly #time: SimulatedTime
  readonly #rate: number
  readonly #start: number
  isDead = false
  /** The node is stalled until then. */
  stalledUntil = 0

  constructor(time: SimulatedTime, rate: number) {
    this.#time = time
    this.#rate = rate
    this.#start = 1_000 - time.now * rate
  }

  now(): number {
    return this.#start + this.#time.now * this.#rate
  }

  /** Converts this clock's time to simulation time. */
  worldAt(ms: number): number {
    return (ms - this.#start) / this.#rate
  }

  wall(): number {
    return this.now()
  }

  alarm(atMs: number, run: () => void): Alarm {
    let isOff = false
    const ring = (): void => {
      if (!isOff) this.run(run)
    }
    if (atMs < Infinity) this.#time.at((atMs - this.#start) / this.#rate + 1e-6, ring)
    return { cancel: () => void (isOff = true) }
  }

  soon(run: () => void): void {
    queueMicrotask(run)
  }

  later(run: () => void): void {
    this.#time.at(this.#time.now, () => this.run(run))
  }

  run(run: () => void): void {
    if (this.isDead) return
    if (this.#time.now < this.stalledUntil) this.#time.at(this.stalledUntil, () => this.run(run))
    else run()
  }
}
