// Which member is the settled owner of each shard, in one node's view of an embedded cluster.
//
// A shard leaves a settled owner only after that owner has applied the start of a handoff, or after its lease has ended.
// An owner that holds its lease can therefore vouch for its settled shards without reading the council.
import { shardCount, shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { holdersOf, inSyncMembers, shardKey } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import { ShardSet } from '../plan/shard-set.ts'
import type { ShardGroups } from '../../../../runtime/cluster/placement/shard-of.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'

const unsettled = 0
const noShards: readonly number[] = []

interface OwnedShard {
  readonly shard: number
  readonly owner: number
  readonly epoch: number
  readonly hasRecords: boolean
}

export class ShardLayout {
  /** Equal for equal layouts. */
  readonly digest: string
  readonly #groups: ShardGroups
  readonly #shards: readonly OwnedShard[]
  readonly #tenures = new Map<number, string>()
  /** By group: the positions of each member's shards that have records. */
  readonly #positions: Map<number, number[]>[] = []
  /** The groups that have a shard without records. */
  readonly #groupsWithGaps = new Set<number>()
  readonly #sets = new Map<readonly number[], ShardSet>()

  constructor(facts: ClusterFacts) {
    this.#groups = new Map(facts.shardGroups)
    this.#shards = facts.shards().map(({ shard, owner, epoch, from }) => {
      const replicas = facts.replicas(shardKey(shard))
      const hasRecords = holdersOf(replicas).length > 0
      const isInSync = !hasRecords || inSyncMembers(facts, replicas).some(({ number }) => number === owner)
      return { shard, owner: from === 0 && isInSync ? owner : unsettled, epoch, hasRecords }
    })
    for (const [member, own] of Map.groupBy(this.#shards, ({ owner }) => owner)) {
      const described = own.map(({ shard, epoch, hasRecords }) => `${shard} ${epoch} ${hasRecords}`)
      this.#tenures.set(member, digestOf(`${member} ${this.#groups.size} ${described.join()}`))
      for (const { shard, hasRecords } of own) {
        const byMember = (this.#positions[Math.floor(shard / shardCount)] ??= new Map<number, number[]>())
        if (!byMember.has(member)) byMember.set(member, [])
        if (hasRecords) byMember.get(member)?.push(shard % shardCount)
        else this.#groupsWithGaps.add(Math.floor(shard / shardCount))
      }
    }
    this.digest = [...this.#tenures.values()].join()
  }

  /** Identifies a member's settled shards and their epochs. Two nodes compare their views with it. */
  tenureOf(member: number): string | undefined {
    return this.#tenures.get(member)
  }

  /** 0 if the entity's shard is not settled. */
  ownerOf(path: string): number {
    return this.#shards[shardOf(path, this.#groups)]?.owner ?? unsettled
  }

  /** The owners of some or all entities of a type. Undefined if one is not settled, or if the type has no shards yet. */
  ownersOf(type: string, paths: readonly string[] | undefined): number[] | undefined {
    const byMember = this.#positions[this.#groups.get(type) ?? -1]
    if (byMember === undefined) return undefined
    const owners = [
      ...(paths === undefined ? byMember.keys() : new Set(paths.map((path) => this.ownerOf(path)))),
    ]
    return owners.includes(unsettled) ? undefined : owners
  }

  /** The member's shards that have records, numbered within the type's group. */
  shardsOf(type: string, member: number): ShardSet {
    const positions = this.#positions[this.#groups.get(type) ?? -1]?.get(member) ?? noShards
    const set = this.#sets.get(positions) ?? new ShardSet(positions)
    this.#sets.set(positions, set)
    return set
  }

  /** Whether the shards of some or all entities of a type have records. */
  haveRecords(type: string, paths: readonly string[] | undefined): boolean {
    if (!this.#groupsWithGaps.has(this.#groups.get(type) ?? 0)) return true
    return paths?.every((path) => this.#shards[shardOf(path, this.#groups)]?.hasRecords === true) === true
  }

  /** The member's shards that have records, of all groups. */
  storedShardsOf(member: number): number[] {
    return this.#shards.flatMap(({ shard, owner, hasRecords }) =>
      owner === member && hasRecords ? shard : [],
    )
  }
}
