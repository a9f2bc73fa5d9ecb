// Reports the live copies of shards and stopped roots, without the gaps that every failover or move has for a moment.
import {
  expectsSecondCopy,
  shardsByCopies,
  stoppedRootsByCopies,
} from '../../../../runtime/cluster/state/replicas/live-copies.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { CopyStatistics } from '../../../../runtime/cluster/state/replicas/live-copies.ts'

/** How long shards have one copy outside a hold before that is reported. */
const singleForMs = 60_000
/** How long shards have no live copy before that is reported. */
const unavailableForMs = 10_000
const checkEveryMs = 2_000

type Gaps = Pick<CopyStatistics, 'unavailable' | 'unprotected'>

export class CopyMonitor {
  diverged = 0
  readonly #context: ReplicationContext
  #checkedMs: number
  /** When each count was last zero. */
  readonly #clearMs: Record<'shards' | 'stopped', { unavailable: number; unprotected: number }>
  /** Kept until the cluster state changes, because there can be 100,000 stopped roots. */
  #stoppedRoots: readonly number[] | undefined = undefined

  constructor(context: ReplicationContext) {
    this.#context = context
    this.#checkedMs = context.clock.now()
    const clearMs = { unavailable: this.#checkedMs, unprotected: this.#checkedMs }
    this.#clearMs = { shards: { ...clearMs }, stopped: { ...clearMs } }
  }

  stateChanged(): void {
    this.#stoppedRoots = undefined
  }

  /** Call periodically. */
  check(): void {
    if (this.#context.clock.now() - this.#checkedMs >= checkEveryMs) this.measure()
  }

  measure(): CopyStatistics {
    const { clock, facts } = this.#context
    this.#checkedMs = clock.now()
    const shards = shardsByCopies(facts())
    const roots = (this.#stoppedRoots ??= stoppedRootsByCopies(facts()))
    return {
      shards,
      ...this.#lastingGaps('shards', shards),
      stopped: { roots, ...this.#lastingGaps('stopped', roots) },
      diverged: this.diverged,
    }
  }

  #lastingGaps(kind: 'shards' | 'stopped', [unavailable = 0, single = 0]: readonly number[]): Gaps {
    const { facts, count } = this.#context
    const [nowMs, clearMs] = [this.#checkedMs, this.#clearMs[kind]]
    const unprotected = count > 0 && expectsSecondCopy(facts()) ? single : 0
    if (unavailable === 0) clearMs.unavailable = nowMs
    if (unprotected === 0) clearMs.unprotected = nowMs
    return {
      unavailable: nowMs - clearMs.unavailable >= unavailableForMs ? unavailable : 0,
      unprotected: nowMs - clearMs.unprotected >= singleForMs ? unprotected : 0,
    }
  }
}
