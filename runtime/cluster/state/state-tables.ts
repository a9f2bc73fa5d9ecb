// The mutable tables of the cluster state, and the changes made by the current command.
import { HomeTable } from './home-table.ts'
import { MemberTable } from './member-table.ts'
import { ShardTable } from './shard-table.ts'
import { ReplicaTable } from './replicas/replica-table.ts'
import { BaselineTable } from './replicas/baseline-table.ts'
import { shardIn } from './replicas/replica-set.ts'
import type { KeptDrain } from './kept-drain.ts'
import type { HeldPlacement } from './replicas/held-placement.ts'
import type { ReplicaSet } from './replicas/replica-set.ts'
import type { ClusterChange } from './change.ts'
import type { Lease } from './cluster-facts.ts'
import type { Ended } from './decision.ts'

export class StateTables {
  readonly members: MemberTable = new MemberTable()
  readonly homes: HomeTable = new HomeTable()
  readonly shards: ShardTable = new ShardTable()
  readonly replicas: ReplicaTable = new ReplicaTable(this.members)
  readonly baselines: BaselineTable = new BaselineTable()
  /** The members whose stop or failure begins a hold. */
  readonly expectedBack: Set<number> = new Set()
  heldPlacement: HeldPlacement | undefined = undefined
  /** By peer, the oldest first. */
  readonly keptDrains: Map<string, KeptDrain> = new Map()
  readonly leases: Map<string, Lease> = new Map()
  readonly settings: Map<string, string> = new Map()
  readonly revoked: Set<string> = new Set()
  /** The cluster version; see `supportedClusterVersion`. */
  formatLevel = 1
  /** The last members that have ended, the oldest first. */
  ended: readonly Ended[] = []
  #changes: ClusterChange[] = []

  keptDrainOf(peer: string): KeptDrain | undefined {
    return this.keptDrains.get(peer)
  }

  /** Replaces a replica set; omitted lists become empty. */
  setReplicas(key: string, { inSync = [], unverified = [], lost = [], split }: Partial<ReplicaSet>): void {
    const version = this.replicas.replicas(key).version + 1
    this.replicas.put(key, {
      version,
      inSync: [...new Set(inSync)],
      unverified: [...new Set(unverified)],
      lost,
      ...(split && { split }),
    })
    const shard = shardIn(key)
    // A merge follows, which can add streams that did not belong to the shard before.
    if (shard !== undefined && inSync.length === 0) this.baselines.deleteShard(shard)
    this.emit({ type: 'replicas-changed', key })
  }

  /** Records a change event. */
  emit(change: ClusterChange): void {
    this.#changes.push(change)
  }

  /** Returns and clears the recorded changes. */
  takeChanges(): readonly ClusterChange[] {
    const changes = this.#changes
    this.#changes = []
    return changes
  }
}
