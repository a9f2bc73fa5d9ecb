// Brings other nodes' copies of roots and shards up to date in the background, while their owner keeps serving.
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { listActors } from '../list-records.ts'
import { transferAll, transfersAtOnceMax } from '../transfer-records.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { shardIn } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { comparisonGroups, ShardComparison } from './shard-comparison.ts'
import type { ComparisonDeps } from './shard-comparison.ts'

/** Delay before a failed copy starts again. */
export const catchUpRetryMs = 2_000

/** The copy of one unit to one member. */
export interface CatchUp {
  readonly key: string
  readonly member: number
  /** The unit's epoch; the copy proves nothing about another. */
  readonly epoch: number
  /** Writes do not wait for the member while `copying`, and do from `closing` on. `ended`: failed or cancelled. */
  phase: 'copying' | 'closing' | 'complete' | 'ended'
  /** Actors to copy again, because they changed meanwhile. */
  readonly missed: Set<string>
}

export interface CatchUpRunnerDeps extends ComparisonDeps {
  phaseChanged(catchUp: CatchUp): void
}

export class CatchUpRunner {
  /** Actors compared or copied so far, as a measure of progress. */
  copied = 0
  readonly #deps: CatchUpRunnerDeps
  /** Two queues per member, so that roots, whose writes wait for the copy, do not queue behind shards. */
  readonly #queues = new Map<string, CatchUp[]>()
  #warnedMs = -Infinity

  constructor(deps: CatchUpRunnerDeps) {
    this.#deps = deps
  }

  start(unit: Pick<CatchUp, 'key' | 'member' | 'epoch'>): CatchUp {
    const catchUp: CatchUp = { ...unit, phase: 'copying', missed: new Set() }
    const isRoot = shardIn(unit.key) === undefined
    const name = `${unit.member} ${isRoot}`
    const queue = this.#queues.get(name) ?? []
    if (!this.#queues.has(name)) this.#deps.clock.soon(() => void this.#drain(name, queue, isRoot))
    this.#queues.set(name, queue)
    queue.push(catchUp)
    return catchUp
  }

  async #drain(name: string, queue: CatchUp[], isRoot: boolean): Promise<void> {
    while (queue.length > 0 && !this.#deps.isClosed()) {
      const batch = queue.splice(0, isRoot ? transfersAtOnceMax : Infinity).filter(isActive)
      try {
        await (isRoot ? this.#copyBatch(batch) : this.#compareShards(batch))
      } catch (error) {
        for (const catchUp of batch) void this.#fail(catchUp, error)
      }
    }
    this.#queues.delete(name)
  }

  async #compareShards(batch: readonly CatchUp[]): Promise<void> {
    const peer = batch[0]?.member ?? 0
    const byKey = new Map(batch.map((catchUp) => [catchUp.key, catchUp]))
    const isWanted = (key: string): boolean => byKey.get(key)?.phase === 'copying'
    for (const keys of comparisonGroups(this.#deps, [...byKey.keys()], peer)) {
      if (!keys.some(isWanted)) continue
      const comparison = new ShardComparison(this.#deps, {
        keys,
        peer,
        isWanted,
        visited: () => this.copied++,
      })
      await comparison.run()
      const { failures } = comparison
      const group = keys.flatMap((key) => byKey.get(key) ?? [])
      for (const one of group) if (failures.has(one.key)) void this.#fail(one, failures.get(one.key))
      await this.#copyBatch(group.filter(({ key }) => !failures.has(key)))
    }
  }

  /** Small units are copied together, and large ones one at a time, so that each counts as early as possible. */
  async #copyBatch(batch: readonly CatchUp[]): Promise<void> {
    const remainders = await Promise.all(batch.map((catchUp) => this.#remainderOf(catchUp)))
    const running: Promise<void>[] = []
    let count = 0
    for (const [index, catchUp] of batch.entries()) {
      if (!isActive(catchUp)) continue
      const ids = remainders[index] ?? []
      running.push(this.#copy(catchUp, ids).catch((error: unknown) => void this.#fail(catchUp, error)))
      count += ids.length
      if (count < transfersAtOnceMax) continue
      await Promise.all(running.splice(0))
      count = 0
    }
    await Promise.all(running)
  }

  /** All of a root's actors. A shard has been compared, and lacks only those that were written meanwhile. */
  async #remainderOf({ key, missed }: CatchUp): Promise<string[]> {
    if (shardIn(key) === undefined) return await listActors(this.#deps, [key])
    const ids = [...missed]
    missed.clear()
    return ids
  }

  async #copy(catchUp: CatchUp, ids: readonly string[]): Promise<void> {
    const { pool, clock, phaseChanged } = this.#deps
    const replicator = pool.to(catchUp.member)
    await transferAll(replicator, ids, clock)
    this.copied += ids.length
    if (!isActive(catchUp)) return
    catchUp.phase = 'closing'
    while (catchUp.missed.size > 0) {
      const missed = [...catchUp.missed]
      catchUp.missed.clear()
      await transferAll(replicator, missed, clock)
      if (!isActive(catchUp)) return
    }
    catchUp.phase = 'complete'
    phaseChanged(catchUp)
  }

  async #fail(catchUp: CatchUp, error: unknown): Promise<void> {
    const { clock, facts, warn, phaseChanged, isClosed } = this.#deps
    if (!isActive(catchUp) || isClosed()) return
    catchUp.phase = 'copying'
    phaseChanged(catchUp)
    await pause(clock, catchUpRetryMs)
    if (!isActive(catchUp) || isClosed()) return
    // A stalled peer fails the copies of many shards at once.
    const isRepeated = clock.now() - this.#warnedMs < catchUpRetryMs
    if (!isRepeated) this.#warnedMs = clock.now()
    if (!isRepeated)
      warn(
        `Retrying the copy of "${catchUp.key}" to ${facts().member(catchUp.member)?.name}: ${describeThrown(error).message}`,
      )
    catchUp.phase = 'ended'
    phaseChanged(catchUp)
  }
}

export function isActive({ phase }: CatchUp): boolean {
  return phase !== 'ended'
}
