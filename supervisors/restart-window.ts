// A ring buffer implementation of the restart budget, equivalent to `spend` at constant cost.
import type { BudgetLimits } from './budget.ts'

/** Slots of the first ring; most supervisors never need more. */
const slotsMin = 4

/**
 * Restart times of a supervisor, or of one child with its own budget. `spend` copies its list, which is too slow at
 * 160,000 restarts per second and an intensity in the thousands. The ring grows on demand to `intensity + 1`
 * entries.
 */
export class RestartWindow {
  readonly #limits: BudgetLimits
  // Invariant: #count <= #slots.length <= intensity + 1; #first is the slot of the oldest restart.
  #slots: number[] = []
  #first = 0
  #count = 0

  /** @param restartsAt earlier restart times, oldest first */
  constructor(limits: BudgetLimits, restartsAt: readonly number[] = []) {
    this.#limits = limits
    for (const atMs of restartsAt) this.#append(atMs)
  }

  /**
   * Spends one restart.
   * @returns true when the budget is exhausted and the restart must not happen
   */
  spend(nowMs: number): boolean {
    this.#forgetBefore(nowMs)
    this.#append(nowMs)
    return this.#count > this.#limits.intensity
  }

  /** The remembered restarts, oldest first; a copy, for a snapshot, a move or `why`. */
  restartsAt(): number[] {
    const times: number[] = []
    for (let offset = 0; offset < this.#count; offset++) times.push(this.#at(offset))
    return times
  }

  #forgetBefore(nowMs: number): void {
    while (this.#count > 0 && nowMs > this.#at(0) + this.#limits.periodMs) this.#forgetOldest()
  }

  #append(atMs: number): void {
    if (this.#count > this.#limits.intensity) this.#forgetOldest()
    if (this.#count === this.#slots.length) this.#grow()
    this.#slots[(this.#first + this.#count) % this.#slots.length] = atMs
    this.#count++
  }

  #forgetOldest(): void {
    this.#first = (this.#first + 1) % this.#slots.length
    this.#count--
  }

  #grow(): void {
    const length = Math.min(Math.max(slotsMin, this.#slots.length * 2), this.#limits.intensity + 1)
    const slots = this.restartsAt()
    while (slots.length < length) slots.push(0)
    this.#slots = slots
    this.#first = 0
  }

  #at(offset: number): number {
    // Every slot below #slots.length was filled by #grow.
    return this.#slots[(this.#first + offset) % this.#slots.length] as number
  }
}
