// Allocates shards evenly with the fewest possible moves.

/**
 * Assigns each shard an owner.
 * @param owners current owner by shard; 0 if unassigned
 * @param members distinct eligible members
 * @returns owner by shard; 0 only if no member is eligible
 */
export function allocateShards(owners: readonly number[], members: readonly number[]): number[] {
  if (members.length === 0) return owners.map(() => 0)
  const quotas = quotasOf(owners, members)
  const kept = owners.map((owner) => {
    const quota = quotas.get(owner) ?? 0
    if (quota === 0) return 0
    quotas.set(owner, quota - 1)
    return owner
  })
  const open = [...quotas].toSorted(([a], [b]) => a - b)
  return kept.map((owner) => {
    if (owner !== 0) return owner
    while (open[0]?.[1] === 0) open.shift()
    const next = open[0]
    if (next === undefined) return 0
    next[1]--
    return next[0]
  })
}

/** Shard quota per member. The remainder goes to the largest current owners, to avoid moves. */
function quotasOf(owners: readonly number[], members: readonly number[]): Map<number, number> {
  const counts = new Map(members.map((member) => [member, 0]))
  for (const owner of owners) {
    const count = counts.get(owner)
    if (count !== undefined) counts.set(owner, count + 1)
  }
  const least = Math.floor(owners.length / members.length)
  const more = owners.length % members.length
  const ranked = [...counts].toSorted(([a, countA], [b, countB]) => countB - countA || a - b)
  return new Map(ranked.map(([member], rank) => [member, rank < more ? least + 1 : least]))
}
