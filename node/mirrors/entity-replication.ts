// Replicates the records of passivated entities when shards are acquired or handed off.
import { transferRecords } from './transfer-records.ts'
import { shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { ClusterFacts, Shard } from '../../runtime/cluster/state/cluster-facts.ts'
import type { Replicator } from './replicator.ts'
import type { Journal } from '../../runtime/contracts/journal.ts'

/** Page size for listing actors, and the limit on concurrent transfers. */
const entitiesAtOnceMax = 256

export interface EntityReplicationDeps {
  readonly clock: Clock
  readonly journal: Journal
  facts(): ClusterFacts
  /** Whether the actor is an entity owned by this node. */
  isOwn(id: string): boolean
  isClosed(): boolean
  /** @throws {Fault} `node-lost` */
  replicatorFor(member: number, id: string): Replicator
  /** Replicates a passivated entity to the mirrors. */
  renew(id: string): void
}

export class EntityReplication {
  readonly #deps: EntityReplicationDeps
  /** Acquired shards that still need replication. */
  readonly #acquired = new Set<number>()
  #isSyncing = false

  constructor(deps: EntityReplicationDeps) {
    this.#deps = deps
  }

  /** Transfers entity records to the shards' next owners. @returns the fully transferred shards */
  async transfer(shards: readonly Shard[]): Promise<readonly Shard[]> {
    const owners = new Map(shards.map(({ shard, owner }) => [shard, owner]))
    let under: Promise<void>[] = []
    const bring = async (id: string, member: number): Promise<void> => {
      try {
        await transferRecords(this.#deps.replicatorFor(member, id), id, this.#deps.clock)
      } catch {
        // The new owner is gone or rejects records: keep this shard and continue with the others.
        owners.delete(shardOf(id))
      }
    }
    for await (const id of this.#own()) {
      const member = owners.get(shardOf(id))
      if (member === undefined) continue
      under.push(bring(id, member))
      if (under.length < entitiesAtOnceMax) continue
      await Promise.all(under)
      under = []
    }
    await Promise.all(under)
    return shards.filter(({ shard }) => owners.has(shard))
  }

  /**
   * Schedules replication of passivated entities; active ones replicate as they persist.
   * @param own this node's member number
   * @param which one shard; default all owned shards
   */
  onShardsAcquired(own: number, which?: number): void {
    const { facts, clock } = this.#deps
    for (const { shard, owner } of facts().shards())
      if (owner === own && shard === (which ?? shard)) this.#acquired.add(shard)
    if (this.#isSyncing) return
    this.#isSyncing = true
    // Deferred to batch shards and to run outside the apply loop.
    clock.later(() => void this.#sync())
  }

  async #sync(): Promise<void> {
    const { isClosed, renew } = this.#deps
    while (this.#acquired.size > 0 && !isClosed()) {
      const came = new Set(this.#acquired)
      this.#acquired.clear()
      for await (const id of this.#own()) if (came.has(shardOf(id))) renew(id)
    }
    this.#isSyncing = false
  }

  /** The entities of this node that have persisted anything. */
  async *#own(): AsyncGenerator<string> {
    const { journal, isOwn, isClosed } = this.#deps
    for (let after: string | undefined; !isClosed();) {
      const heads = await journal.heads(after, entitiesAtOnceMax)
      for (const { id } of heads) if (isOwn(id)) yield id
      after = heads.at(-1)?.id
      if (after === undefined) return
    }
  }
}
