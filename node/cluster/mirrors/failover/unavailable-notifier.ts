// Tells worker threads which records are unavailable, so that their timeouts can name the holders without waiting for this thread.
import { missingRecords } from '../../../hosting/thread-rpc/unavailable.ts'
import type { Alarm } from '../../../../runtime/contracts/clock.ts'
import type { ClusterDeps } from '../../cluster-deps.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { UnavailableUnits } from '../../../hosting/thread-rpc/unavailable.ts'

/** Unavailable roots and shards whose holders are named in the timeouts of worker threads. */
export const notifiedUnitsMax = 2_000
const refreshMs = 1_000

export interface UnavailableNotifierDeps extends Pick<
  ClusterDeps,
  'clock' | 'coordinator' | 'entityManager'
> {
  facts(): ClusterFacts
}

export class UnavailableNotifier {
  readonly #deps: UnavailableNotifierDeps
  #alarm: Alarm | undefined
  #wasEmpty = true
  #isClosed = false

  constructor(deps: UnavailableNotifierDeps) {
    this.#deps = deps
  }

  /** Call when records may have become unavailable. It repeats while any are, which also covers new workers. */
  schedule(delayMs: number = 0): void {
    const { clock } = this.#deps
    if (!this.#isClosed) this.#alarm ??= clock.alarm(clock.now() + delayMs, () => this.#notify())
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
  }

  #notify(): void {
    const { coordinator } = this.#deps
    this.#alarm = undefined
    if (coordinator.workerPool.members.length === 0) return
    const unavailable = this.#list()
    const isEmpty = unavailable.units.length === 0
    if (isEmpty && this.#wasEmpty) return
    this.#wasEmpty = isEmpty
    // A lost worker's replacement gets the next list.
    for (const { id } of coordinator.workerPool.serving)
      coordinator.call(id, 'unavailable', unavailable).catch(() => undefined)
    if (!isEmpty) this.schedule(refreshMs)
  }

  #list(): UnavailableUnits {
    const facts = this.#deps.facts()
    const units = Iterator.from(facts.replicaSets()).flatMap(([key]) => {
      const missing = missingRecords(facts, key)
      return missing === undefined ? [] : [[key, missing] as const]
    })
    const entityTypes = Array.from(
      this.#deps.entityManager.register.kinds(),
      ({ definition }) => definition.name,
    )
    return { units: units.take(notifiedUnitsMax).toArray(), entityTypes, groups: facts.shardGroups }
  }
}
