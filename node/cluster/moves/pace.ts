// Throttles bulk moves when the event loop has other work, and runs them at full speed when it is idle.
import type { Clock } from '../../../runtime/clock.ts'
import type { NodeUsage } from '../load-report.ts'

/** Bounds of the window in which moves may start. */
export const paceWorkMsBounds = { min: 25, max: 400 } as const
/** How long utilization is sampled between windows, with no move in flight. */
export const paceLookMs = 5
/** Background utilization at which throttling starts. */
const busyShareMin = 0.3
/** Ratio of pause to work at full background utilization. */
const restPerWork = 2.5

export interface Stretch {
  readonly restMs: number
  readonly workMs: number
}

/** Computes the next pause and work window. @param busyShare background utilization, from 0 to 1 */
export function nextStretch({ workMs }: Pick<Stretch, 'workMs'>, busyShare: number): Stretch {
  const { min, max } = paceWorkMsBounds
  if (busyShare < busyShareMin) return { restMs: 0, workMs: Math.min(max, workMs * 2) }
  return { restMs: min * restPerWork * busyShare, workMs: min }
}

export interface PaceParts {
  readonly clock: Clock
  /** Event-loop times. If omitted, moves are not throttled. */
  usage?(): Pick<NodeUsage, 'idleMs' | 'activeMs'>
}

export class Pace {
  readonly #parts: PaceParts
  readonly #waiting: (() => void)[] = []
  #underWay = 0
  #workMs: number = paceWorkMsBounds.min
  #untilMs = 0
  #isResting = false

  constructor(parts: PaceParts) {
    this.#parts = parts
  }

  /** Runs `work` in the current or next window. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    const { clock, usage } = this.#parts
    if (usage === undefined) return await work()
    if (this.#isResting || clock.now() >= this.#untilMs)
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve)
        this.#restIfIdle()
      })
    this.#underWay++
    try {
      return await work()
    } finally {
      this.#underWay--
      this.#restIfIdle()
    }
  }

  #restIfIdle(): void {
    if (this.#underWay > 0 || this.#waiting.length === 0 || this.#isResting) return
    this.#isResting = true
    const { clock, usage } = this.#parts
    const before = usage?.()
    this.#after(paceLookMs, () => {
      const stretch = nextStretch({ workMs: this.#workMs }, busyShareOf(before, usage?.()))
      this.#after(stretch.restMs, () => {
        this.#isResting = false
        this.#workMs = stretch.workMs
        this.#untilMs = clock.now() + stretch.workMs
        for (const begin of this.#waiting.splice(0)) begin()
      })
    })
  }

  #after(ms: number, run: () => void): void {
    const { clock } = this.#parts
    if (ms === 0) run()
    else clock.alarm(clock.now() + ms, run)
  }
}

type Usage = Pick<NodeUsage, 'idleMs' | 'activeMs'>

function busyShareOf(before: Usage | undefined, after: Usage | undefined): number {
  if (before === undefined || after === undefined) return 0
  const activeMs = after.activeMs - before.activeMs
  const allMs = activeMs + after.idleMs - before.idleMs
  return allMs > 0 ? activeMs / allMs : 0
}
