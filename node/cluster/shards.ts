// Hands off reassigned shards: passivates their entities, then releases each shard to its new owner.
import { batchMax } from '../../actors/cluster/state/command.ts'
import { pause } from '../../runtime/pause.ts'
import { shardOf } from '../../actors/cluster/placement/shard-of.ts'
import type { Answer } from '../../actors/cluster/state/answer.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { ClusterFacts, Shard } from '../../actors/cluster/state/cluster-facts.ts'
import type { Command } from '../../actors/cluster/state/command.ts'

/** Poll interval while waiting for passivation. */
export const lullRetryMs = 50
/** Grace period before stopping entities that cannot be passivated (watched, waiting or busy). */
export const lullMsMax = 2_000

export interface ShardParts {
  readonly clock: Clock
  facts(): ClusterFacts
  /** This node's member number, or 0 if it is not a member. */
  member(): number
  propose(command: Command): Promise<Answer>
  /** Paths of active and activating local entities. */
  entities(): Iterable<string>
  /** Passivates eligible entities and waits for the results. */
  lull(shards: readonly number[]): Promise<void>
  /** Replicates the shards' records to their new owners. @returns the fully replicated shards */
  bring(shards: readonly Shard[]): Promise<readonly Shard[]>
  /** Stops an entity that cannot be passivated. */
  stop(path: string): void
}

export class Shards {
  readonly #parts: ShardParts
  #isShedding = false
  #isClosed = false

  constructor(parts: ShardParts) {
    this.#parts = parts
  }

  /** Called when the shard table changes. */
  changed(): void {
    if (this.#isShedding || this.#isClosed) return
    this.#isShedding = true
    // Defer until the change has been applied.
    this.#parts.clock.later(() => void this.#shedAll())
  }

  close(): void {
    this.#isClosed = true
  }

  async #shedAll(): Promise<void> {
    const { clock } = this.#parts
    const since = new Map<number, number>()
    for (let due = this.#due(); due.length > 0 && !this.#isClosed; due = this.#due()) {
      for (const { shard } of due) if (!since.has(shard)) since.set(shard, clock.now())
      const isLate = ({ shard }: Shard): boolean => clock.now() - (since.get(shard) ?? 0) >= lullMsMax
      await this.#lull(due, isLate)
      const awake = this.#awake(due)
      const empty = due.filter(({ shard }) => !awake.has(shard))
      if (!(await this.#shed(empty)) || awake.size > 0) await pause(clock, lullRetryMs)
    }
    this.#isShedding = false
  }

  #due(): Shard[] {
    const { facts, member } = this.#parts
    const own = member()
    return own === 0
      ? []
      : facts()
          .shards()
          .filter(({ from }) => from === own)
  }

  async #lull(due: readonly Shard[], isLate: (shard: Shard) => boolean): Promise<void> {
    const { entities, lull, stop } = this.#parts
    const shards = due.map(({ shard }) => shard)
    if (this.#awake(due).size === 0) return
    await lull(shards)
    const late = new Set(due.filter(isLate).map(({ shard }) => shard))
    for (const path of entities()) if (late.has(shardOf(path))) stop(path)
  }

  #awake(due: readonly Shard[]): Set<number> {
    const shards = new Set(due.map(({ shard }) => shard))
    return new Set([...this.#parts.entities()].map(shardOf).filter((shard) => shards.has(shard)))
  }

  /**
   * Releases per owner, so that one stalled disk does not block the others.
   * @returns whether the release is applied, so that no retry delay is needed
   */
  async #shed(shards: readonly Shard[]): Promise<boolean> {
    const byOwner = Map.groupBy(shards.slice(0, batchMax), ({ owner }) => owner)
    const areGone = await Promise.all([...byOwner.values()].map((some) => this.#shedTo(some)))
    return areGone.some(Boolean)
  }

  async #shedTo(shards: readonly Shard[]): Promise<boolean> {
    try {
      const marks = (await this.#parts.bring(shards)).map(({ shard, epoch }) => ({ shard, epoch }))
      if (marks.length === 0) return false
      const answer = await this.#parts.propose({ type: 'shed', member: this.#parts.member(), shards: marks })
      // The local replica may lag behind the response.
      return answer.type === 'counted' && this.#due().length === 0
    } catch {
      return false
    }
  }
}
