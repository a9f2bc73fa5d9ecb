// Reports the shards' live copies, without the gaps that every failover or move has for a moment.
import { liveCopiesOf } from '../../../../runtime/cluster/state/live-copies.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { CopyStatistics } from '../../../../runtime/cluster/state/live-copies.ts'

/** How long shards have one copy outside a hold before that is reported. */
const singleForMs = 60_000
/** How long shards have no live copy before that is reported. */
const unavailableForMs = 10_000
const checkEveryMs = 2_000

export class CopyMonitor {
  diverged = 0
  readonly #context: ReplicationContext
  #checkedMs: number
  /** When each count was last zero. */
  readonly #clearMs: { unavailable: number; unprotected: number }

  constructor(context: ReplicationContext) {
    this.#context = context
    this.#checkedMs = context.clock.now()
    this.#clearMs = { unavailable: this.#checkedMs, unprotected: this.#checkedMs }
  }

  /** Call periodically. */
  check(): void {
    if (this.#context.clock.now() - this.#checkedMs >= checkEveryMs) this.measure()
  }

  measure(): CopyStatistics {
    const { clock, facts, count } = this.#context
    const nowMs = (this.#checkedMs = clock.now())
    const { shards, unprotected } = liveCopiesOf(facts(), count > 0)
    const [unavailable = 0] = shards
    if (unavailable === 0) this.#clearMs.unavailable = nowMs
    if (unprotected === 0) this.#clearMs.unprotected = nowMs
    return {
      shards,
      unavailable: nowMs - this.#clearMs.unavailable >= unavailableForMs ? unavailable : 0,
      unprotected: nowMs - this.#clearMs.unprotected >= singleForMs ? unprotected : 0,
      diverged: this.diverged,
    }
  }
}
