// Tracks callers waiting for a projection to reach a position.
import { Fault } from '../../../runtime/faults/fault.ts'

/** Calls of `reached` that wait for one projection. */
export const positionWaitsMax = 10_000

interface Wait {
  readonly position: number
  resolve(): void
  reject(fault: Fault): void
}

export class PositionWaits {
  #waits: Wait[] = []
  #nearest = Infinity

  /** @throws {Fault} `projection-waits-full`, and what the projection ends with */
  async until(position: number, name: string): Promise<void> {
    if (this.#waits.length >= positionWaitsMax) throw full(name)
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    this.#waits.push({ position, resolve, reject })
    this.#nearest = Math.min(this.#nearest, position)
    await promise
  }

  /** Resolves the waiters for positions before `next`. */
  passed(next: number): void {
    if (next <= this.#nearest) return
    const reached = this.#waits.filter(({ position }) => position < next)
    this.#waits = this.#waits.filter(({ position }) => position >= next)
    this.#nearest = this.#waits.reduce((nearest, { position }) => Math.min(nearest, position), Infinity)
    for (const { resolve } of reached) resolve()
  }

  end(fault: Fault): void {
    const waits = this.#waits
    this.#waits = []
    this.#nearest = Infinity
    for (const { reject } of waits) reject(fault)
  }
}

function full(name: string): Fault {
  return new Fault(
    'projection-waits-full',
    `Cannot wait for the projection "${name}": ${positionWaitsMax} callers wait already`,
    { hint: 'Share one wait between callers, or wait only for the last position.' },
  )
}
