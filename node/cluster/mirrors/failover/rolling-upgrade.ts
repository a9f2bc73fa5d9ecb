// Replication at cluster version 1, while some members run a release without replica sets.
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { listActors } from '../list-records.ts'
import { recordsUnreachable } from '../../../hosting/thread-rpc/unavailable.ts'
import { transferAll } from '../transfer-records.ts'
import { replicaSetsVersion, shardIn, shardKey } from '../../../../runtime/cluster/state/replica-set.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { ReplicatorPool } from '../replicator-pool.ts'
import type { ReplicaQuery } from './replica-query.ts'
import type { Shard } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Unit } from '../ownership.ts'

export interface RollingUpgradeDeps extends ReplicationContext {
  readonly pool: ReplicatorPool
  readonly query: ReplicaQuery
}

export class RollingUpgrade {
  readonly #deps: RollingUpgradeDeps
  /** `mirror key epoch` of the shard copies that were started. */
  readonly #mirrored = new Set<string>()

  constructor(deps: RollingUpgradeDeps) {
    this.#deps = deps
  }

  get isActive(): boolean {
    return this.#deps.facts().formatLevel < replicaSetsVersion
  }

  /** Without an older member, the upgrade waits for an absent node, which may have any entity's newest records. */
  get mayServeEntities(): boolean {
    return [...this.#deps.facts().members()].some(({ supportedLevel }) => supportedLevel < replicaSetsVersion)
  }

  /** @throws {Fault} `records-unreachable` another member has, or may have, newer records */
  async beforeRecovery(id: string, { key, epoch, member }: Unit): Promise<void> {
    const { query, facts, pool, clock } = this.#deps
    if (shardIn(key) !== undefined) {
      const latest = await query.findLatest(id)
      if (latest !== undefined) throw recordsUnreachable(id, latest.name)
    }
    if (facts().home(id)?.onLoss !== 'follow') return
    // Until it gets `hold`, an older mirror assumes that a moved root has acknowledged nothing here.
    const { mirrors = [], mirrorsSince = 0 } = facts().member(member) ?? {}
    for (const mirror of mirrors) {
      await transferAll(pool.to(mirror), await this.#actorsOf([key]), clock)
      if (!(await pool.to(mirror).client.hold(mirrorsSince, [{ top: key, epoch }])))
        throw recordsUnreachable(id, facts().member(mirror)?.name ?? '')
    }
  }

  /** Version 1 hands a shard to a node that is not in sync, so the records must go first. */
  async beforeHandoff(shards: readonly Shard[]): Promise<void> {
    if (!this.isActive) return
    for (const [owner, some] of Map.groupBy(shards, (shard) => shard.owner))
      await this.#copy(
        some.map(({ shard }) => shardKey(shard)),
        owner,
      )
  }

  /** Version 1 fails a shard over to the mirror without checking what it has. */
  mirrorShards(): void {
    const { facts, member, ownership, warn } = this.#deps
    if (!this.isActive) return
    for (const mirror of facts().member(member())?.mirrors ?? []) {
      const nameOf = (key: string): string => `${mirror} ${key} ${ownership.ofKey(key)?.firstEpoch}`
      const keys = ownership.shardKeys().filter((key) => !this.#mirrored.has(nameOf(key)))
      for (const key of keys) this.#mirrored.add(nameOf(key))
      this.#copy(keys, mirror).catch((error: unknown) => warn(describeThrown(error).message))
    }
  }

  async #copy(keys: readonly string[], member: number): Promise<void> {
    const { pool, ownership, clock } = this.#deps
    const replicator = pool.open(member, {
      ownerOf: (id) => ownership.ofActor(id)?.lastEpoch,
      keepsNewer: () => true,
    })
    try {
      await transferAll(replicator, await this.#actorsOf(keys), clock)
    } finally {
      pool.close(replicator)
    }
  }

  async #actorsOf(keys: readonly string[]): Promise<string[]> {
    const ids = await listActors(this.#deps, keys)
    return ids.filter((id) => this.accepts(id))
  }

  /** Older members reject the records of an entity's children. */
  accepts(id: string): boolean {
    return !this.isActive || this.#deps.facts().under(id) !== undefined || this.#deps.isEntity(id)
  }
}
