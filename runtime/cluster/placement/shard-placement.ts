// Decides who owns each shard now, given where its records are, and where it should go for balance.
import { allocateShards } from './shard-allocation.ts'
import { shardKey, writerOf } from '../state/replica-set.ts'
import { isTrusted } from '../state/member.ts'
import type { ReplicaFacts } from '../state/replica-set.ts'
import type { Shard } from '../state/cluster-facts.ts'

export interface ShardPlacementFacts {
  /** Members that should get an equal share. */
  readonly eligible: readonly number[]
  readonly replicas: ReplicaFacts
  isLiving(member: number): boolean
}

/**
 * While an in-sync replica is alive, only such a replica owns the shard; it copies the records to the target while it
 * serves. Otherwise the target gets the shard for its volatile entities, and activates no durable ones.
 * @returns all shards; unchanged ones keep their identity
 */
export function placeShards(shards: readonly Shard[], facts: ShardPlacementFacts): Shard[] {
  const { eligible, isLiving } = facts
  const candidates = shards.map((shard) => rankReplicas(shard, facts))
  const preferred = shards.map(({ shard, owner, target = owner }) =>
    eligible.includes(target) ? target : (candidates[shard]?.[0] ?? 0),
  )
  const targets = allocateShards(preferred, eligible)
  return shards.map((before) => {
    const { shard } = before
    const wanted = targets[shard] ?? 0
    const inSync = candidates[shard] ?? []
    const owner = inSync.includes(wanted) ? wanted : (inSync[0] ?? wanted)
    const writer = writerOf(before)
    const from = writer !== owner && isLiving(writer) ? writer : 0
    const target = wanted === owner || wanted === 0 ? undefined : wanted
    if (owner === before.owner && from === before.from && target === before.target) return before
    const epoch = owner === before.owner ? before.epoch : before.epoch + 1
    return { shard, owner, epoch, from, ...(target === undefined ? {} : { target }) }
  })
}

/** The live in-sync replicas: eligible members first, and among equals the current owner. */
function rankReplicas({ shard, owner }: Shard, { eligible, replicas }: ShardPlacementFacts): number[] {
  const rank = (member: number): number => (eligible.includes(member) ? 0 : 2) + (member === owner ? 0 : 1)
  const ranked: number[] = []
  // Runs for every shard after each change of a replica set, so it avoids intermediate arrays and `sort`.
  for (const node of replicas.replicas(shardKey(shard)).inSync) {
    const member = replicas.replicaMember(node)
    if (member === undefined || member.status === 'joining' || !isTrusted(member)) continue
    const { number } = member
    let place = ranked.length
    for (; place > 0 && rank(ranked[place - 1] ?? 0) > rank(number); place--)
      ranked[place] = ranked[place - 1] ?? 0
    ranked[place] = number
  }
  return ranked
}
