// Decides which members may own a group of shards, and which group a new entity type joins.
import { isOpen, isTrusted, keepsJournal } from '../state/member.ts'
import { versionIn } from './hosting.ts'
import { groupOf, shardGroupsMax } from './shard-of.ts'
import type { ClusterFacts, Shard } from '../state/cluster-facts.ts'
import type { Member } from '../state/member.ts'
import type { ShardGroups } from './shard-of.ts'

/** The cluster version that places entities by type and version. */
export const shardGroupsVersion = 3

export function typesIn(groups: ShardGroups, group: number): string[] {
  return [...groups].flatMap(([type, its]) => (its === group ? [type] : []))
}

/**
 * The open members that have all of the types that any of them has. If there are none, those with a journal, since
 * entities may be durable; failing that, all.
 */
export function shardHosts(members: Iterable<Member>, types: readonly string[]): Member[] {
  const open = [...members].filter(isOpen)
  const hosted = types.filter((type) => open.some(({ hosts }) => versionIn(hosts, type) > 0))
  const able = hosted.length === 0 && types.length > 0 ? [] : withAll(open, hosted)
  return [able, open.filter(keepsJournal)].find(({ length }) => length > 0) ?? open
}

/** The member's versions of the types as `name@version`, without the first version, which all code can read. */
export function releaseOf({ hosts }: Pick<Member, 'hosts'>, types: readonly string[]): string[] {
  return types.filter((type) => versionIn(hosts, type) > 1).map((type) => `${type}@${versionIn(hosts, type)}`)
}

/** A pin never changes a shard's versions; only `cluster upgrade` and `cluster rollback` do that on request. */
export function mayPin(
  facts: ClusterFacts,
  { shard, needs = [], isReturning }: Shard,
  member: Member,
): boolean {
  const types = typesIn(facts.shardGroups, groupOf(shard))
  const isHost = shardHosts(facts.members(), types).some(({ number }) => number === member.number)
  const needed = releaseOf({ hosts: needs }, types)
  return isHost && isReturning !== true && releaseOf(member, types).join() === needed.join()
}

/** A type shares a group only with types that the same members have, so that it does not move other entities. */
export function groupFor(type: string, groups: ShardGroups, members: Iterable<Member>): number {
  const trusted = [...members].filter(isTrusted)
  const able = withAll(trusted, [type])
  if (groups.size === 0 || able.length === 0) return 0
  const count = Math.max(...groups.values()) + 1
  const owners = Array.from({ length: count }, (_, group) => {
    const hosted = typesIn(groups, group).filter((one) => withAll(trusted, [one]).length > 0)
    return withAll(trusted, hosted)
  })
  const isCovered = (some: readonly Member[]): boolean => some.every((member) => able.includes(member))
  const same = owners.findIndex((some) => some.length === able.length && isCovered(some))
  if (same >= 0) return same
  if (count < shardGroupsMax) return count
  const covered = owners.findIndex(isCovered)
  return covered >= 0 ? covered : count - 1
}

function withAll(members: readonly Member[], types: readonly string[]): Member[] {
  return members.filter(({ hosts }) => types.every((type) => versionIn(hosts, type) > 0))
}
