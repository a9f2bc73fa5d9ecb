// The shards that one node has said it owns.
import { shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import type { ShardGroups } from '../../runtime/cluster/placement/shard-of.ts'

/** Returns `OwnedShards`, or null on a node without a cluster. */
export const ownedShardsCommand = 'service shards'

export interface OwnedShards {
  /** The cluster's ID. */
  readonly cluster: string
  /** The entity types whose shard group is not 0. */
  readonly groups: readonly (readonly [type: string, group: number])[]
  readonly shards: readonly number[]
}

export class ShardMap {
  readonly cluster: string
  readonly #groups: ShardGroups
  readonly #shards: ReadonlySet<number>

  constructor({ cluster, groups, shards }: OwnedShards) {
    this.cluster = cluster
    this.#groups = new Map(groups)
    this.#shards = new Set(shards)
  }

  owns(entityPath: string): boolean {
    return this.#shards.has(shardOf(entityPath, this.#groups))
  }
}
