// Where the shards and their copies were before a node stopped or failed. While this is held, in-sync replicas stand in
// for the absent node, no shard is copied elsewhere, and everything returns to its place when the node does.
import { isOpen } from '../member.ts'
import { holdersOf, shardKey } from './replica-set.ts'
import type { Member } from '../member.ts'
import type { ReplicaFacts } from './replica-set.ts'

/** How long the cluster waits for a node to return before it makes new copies. */
export const placementHoldMs = 300_000

export interface HeldNode {
  readonly name: string
  readonly mirrors: readonly string[]
}

export interface HeldPlacement {
  /** The view in which the hold began, which identifies it. */
  readonly since: number
  readonly nodes: readonly HeldNode[]
  /** By shard, the index of its node in `nodes`. It is past the end for a shard that had no open member. */
  readonly owners: readonly number[]
}

/** The nodes on which a shard belongs, its owner first. Empty if its placement is not held. */
export function heldNodesOf(held: HeldPlacement | undefined, shard: number | undefined): string[] {
  const owner = held?.nodes[held.owners[shard ?? -1] ?? -1]
  return owner === undefined ? [] : [owner.name, ...owner.mirrors]
}

/** The members of those nodes that are up with their journal. */
export function openMembersOf(
  facts: Pick<ReplicaFacts, 'replicaMember'>,
  nodes: readonly string[],
): Member[] {
  return nodes.flatMap((node) => facts.replicaMember(node) ?? []).filter(isOpen)
}

/** Whether all nodes are back, and in sync for the shards that belong on them. */
export function hasAllCopies(held: HeldPlacement, facts: ReplicaFacts): boolean {
  const names = held.nodes.map(({ name }) => name)
  if (openMembersOf(facts, names).length < names.length) return false
  return held.owners.every((_, shard) => {
    const set = facts.replicas(shardKey(shard))
    return holdersOf(set).length === 0 || heldNodesOf(held, shard).every((node) => set.inSync.includes(node))
  })
}

/** The nodes for whose return the cluster waits. */
export function awaitedNodes(held: HeldPlacement | undefined, members: Iterable<Member>): string[] {
  const present = new Set(Array.from(members, ({ name }) => name))
  return (held?.nodes ?? []).map(({ name }) => name).filter((name) => !present.has(name))
}
