// Some shards of a type, numbered within their group, with a short name for the keys of caches.
import { shardCount } from '../../../../runtime/cluster/placement/shard-of.ts'
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import { allShards } from '../../changes/shard-owners.ts'

export class ShardSet {
  static readonly all: ShardSet = new ShardSet(allShards)
  readonly list: readonly number[]
  readonly isAll: boolean
  /** Equal only for equal sets. */
  readonly key: string
  readonly #members = new Uint8Array(shardCount)

  constructor(shards: readonly number[]) {
    this.list = shards.toSorted((a, b) => a - b)
    this.isAll = shards.length === shardCount
    this.key = this.isAll ? 'all' : digestOf(this.list.join())
    for (const shard of shards) this.#members[shard] = 1
  }

  has(shard: number): boolean {
    return this.#members[shard] === 1
  }
}
