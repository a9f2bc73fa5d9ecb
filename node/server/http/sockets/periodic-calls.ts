// Calls many functions periodically with few timers. Waking a process for each socket costs more than the socket's check.
import { outOfContext } from '../../../../runtime/cell/context.ts'
import { AppClock } from '../../../platform/app-clock.ts'
import type { Alarm, Clock } from '../../../../runtime/contracts/clock.ts'

/** The calls are spread over a period in batches of at most this many. */
const batchSize = 500

interface Batch {
  readonly calls: Set<() => void>
  /** When its current period began. */
  startMs: number
  alarm?: Alarm
}

export class PeriodicCalls {
  readonly #clock: AppClock
  readonly #everyMs: number
  /** The batch whose period has begun last. */
  #latest: Batch | undefined

  constructor(clock: Clock, everyMs: number) {
    this.#clock = new AppClock(clock)
    this.#everyMs = everyMs
  }

  /** The first call comes up to a fifth of the period early. Returns a function that ends the calls. */
  add(call: () => void): () => void {
    const batch = this.#joinable() ?? this.#schedule({ calls: new Set(), startMs: 0 })
    batch.calls.add(call)
    return () => {
      if (batch.calls.delete(call) && batch.calls.size === 0) batch.alarm?.cancel()
    }
  }

  #joinable(): Batch | undefined {
    const batch = this.#latest
    if (batch === undefined || batch.calls.size === 0 || batch.calls.size >= batchSize) return undefined
    return this.#clock.now() - batch.startMs < this.#everyMs / 5 ? batch : undefined
  }

  #schedule(batch: Batch): Batch {
    const due = (): void => {
      for (const call of this.#schedule(batch).calls) call()
    }
    batch.startMs = this.#clock.now()
    batch.alarm = outOfContext(() => this.#clock.after(this.#everyMs, due))
    return (this.#latest = batch)
  }
}
