// Checks the timer queue against a sorted list model.
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { seededRandom } from '../../runtime/contracts/random.ts'
import { TimerQueue } from '../../runtime/time/timer-queue.ts'
import { ManualClock } from '../../scenarios/testing/manual-clock.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { TimerEntry } from '../../runtime/time/timer-queue.ts'

const actsEach = 10_000

/** A timer queue and its linear-scan model. */
class Trial {
  readonly #clock = new ManualClock()
  readonly #timers = new TimerQueue(this.#clock)
  readonly #random: Random
  #waiting: { readonly id: number; readonly dueMs: number; readonly entry: TimerEntry }[] = []
  #rung: string[] = []
  #ids = 0

  constructor(seed: number) {
    this.#random = seededRandom(seed)
  }

  async act(): Promise<void> {
    const chance = this.#random.integer(100)
    if (chance < 55) this.#add()
    else if (chance < 97) this.#remove()
    else await this.#advance()
    // `expect` would take most of the time.
    assert.equal(this.#timers.count, this.#waiting.length)
    assert.ok(this.#clock.pendingAlarms <= 1)
  }

  /** Few different times, so that many are due together; some in the past. */
  #add(): void {
    const id = this.#ids++
    const isInOrder = this.#random.integer(2) === 0
    const isUsual = isInOrder && this.#random.integer(50) > 0
    const dueMs = this.#clock.now() + (isUsual ? 80 : this.#random.integer(400) / 4 - 5)
    const entry: TimerEntry = {
      dueMs: 0,
      seq: 0,
      heapIndex: -1,
      due: () => this.#rung.push(`${id}@${this.#clock.now()}`),
    }
    if (isInOrder) this.#timers.addInOrder(entry, dueMs)
    else this.#timers.add(entry, dueMs)
    this.#waiting.push({ id, dueMs, entry })
  }

  #remove(): void {
    if (this.#waiting.length === 0) return
    const [one] = this.#waiting.splice(this.#random.integer(this.#waiting.length), 1)
    assert.ok(one !== undefined && this.#timers.remove(one.entry))
  }

  async #advance(): Promise<void> {
    const fromMs = this.#clock.now()
    const ms = this.#random.integer(80) / 4
    const due = this.#waiting.filter(({ dueMs }) => dueMs <= fromMs + ms)
    // Sorting is stable, and the list is in the order of adding.
    const expected = due
      .toSorted((a, b) => a.dueMs - b.dueMs)
      .map(({ id, dueMs }) => `${id}@${Math.max(dueMs, fromMs)}`)
    this.#rung = []
    await this.#clock.advance(ms)
    expect(this.#rung).toEqual(expected)
    this.#waiting = this.#waiting.filter(({ dueMs }) => dueMs > fromMs + ms)
  }
}

test('matches the order and times of a sorted list in ten runs of 10,000 operations, with at most one alarm', async () => {
  await fc.assert(
    fc.asyncProperty(fc.integer(), async (seed) => {
      const trial = new Trial(seed)
      for (let i = 0; i < actsEach; i++) await trial.act()
    }),
    { numRuns: 10 },
  )
}, 60_000)
