// Plans which shards change their version in a canary upgrade or a rollback.
import { definitionName, hosting, versionIn } from './hosting.ts'
import { releaseOf, shardHosts, typesIn } from './shard-hosts.ts'
import { requiredTypes, withdrawnKey } from './withdrawn-types.ts'
import { isOpen, keepsJournal } from '../state/member.ts'
import { groupOf, shardCount } from './shard-of.ts'
import type { ClusterFacts } from '../state/cluster-facts.ts'
import type { Member } from '../state/member.ts'
import type { UpgradeRequest } from './upgrade-plan.ts'

/** Shards of one group that go from one release to another. */
export interface ShardShift {
  /** The entity types whose version changes. */
  readonly types: readonly string[]
  readonly shards: readonly number[]
  /** All members of each release. */
  readonly from: readonly Member[]
  readonly to: readonly Member[]
}

/** Plans shifts until `share` of each group is reached. Shards are always picked in the same order. */
export function planShardShifts(
  facts: ClusterFacts,
  request: UpgradeRequest,
  withdrawals: ReadonlyMap<number, readonly string[]> = new Map(),
): ShardShift[] {
  return [...new Set(facts.shardGroups.values())].flatMap((group) =>
    planGroup(facts, group, request, withdrawals.get(group)?.join(' ') ?? facts.setting(withdrawnKey(group))),
  )
}

/** By group, the types that keep its shards from returning, because the members with the older code lack them. */
export function typesToWithdraw(facts: ClusterFacts, request: UpgradeRequest): Map<number, string[]> {
  const withdrawals = new Map<number, string[]>()
  for (const group of new Set(facts.shardGroups.values())) {
    const types = typesIn(facts.shardGroups, group)
    const hosts = shardHosts(facts.members(), requiredTypes(types, facts.setting(withdrawnKey(group))))
    const older = rollbackTargets(facts, request).find((member) =>
      types.some((type) => isJudged(request, type) && hosts.every((host) => isOlder(member, host, type))),
    )
    if (older !== undefined)
      withdrawals.set(
        group,
        types.filter((type) => versionIn(older.hosts, type) === 0),
      )
  }
  return new Map([...withdrawals].filter(([, types]) => types.length > 0))
}

/** By `name@version`, how many shards have records that a member to which a rollback goes cannot read. */
export function unconvertedShards(facts: ClusterFacts, request: UpgradeRequest): Map<string, number> {
  const targets = rollbackTargets(facts, request)
  const isTooNew = (need: string): boolean =>
    isJudged(request, definitionName(need)) &&
    targets.some(({ hosts }) => versionIn(hosts, definitionName(need)) > 0 && hosting(hosts, need) === 'none')
  const needs = facts.shards().flatMap((shard) => shard.needs?.filter(isTooNew) ?? [])
  return new Map(Array.from(Map.groupBy(needs, String), ([need, { length }]) => [need, length]))
}

function rollbackTargets(facts: ClusterFacts, { label }: UpgradeRequest): Member[] {
  return [...facts.members()].filter(
    (member) =>
      isOpen(member) && keepsJournal(member) && (label === undefined || member.labels.includes(label)),
  )
}

function isJudged({ definition }: UpgradeRequest, type: string): boolean {
  return definition === undefined || type === definition
}

function isOlder(member: Member, than: Member, type: string): boolean {
  const version = versionIn(member.hosts, type)
  return version > 0 && version < versionIn(than.hosts, type)
}

/** By `name@version`, the shards that this version has owned, where all members now have an older one. */
export function strandedShards(facts: ClusterFacts): Map<string, number[]> {
  const stranded = new Map<string, number[]>()
  for (const { shard, needs = [] } of facts.shards())
    for (const need of needs.filter((one) => isOnlyOlderHosted(facts, one)))
      stranded.set(need, [...(stranded.get(need) ?? []), shard])
  return stranded
}

/** Whether members have the definition, but none of them in this `name@version` or a higher one. */
export function isOnlyOlderHosted(facts: ClusterFacts, need: string): boolean {
  const able = [...facts.members()].filter(({ hosts }) => versionIn(hosts, definitionName(need)) > 0)
  return able.length > 0 && able.every(({ hosts }) => hosting(hosts, need) === 'none')
}

function planGroup(
  facts: ClusterFacts,
  group: number,
  { definition, label, towards, share }: UpgradeRequest,
  withdrawn: string | undefined,
): ShardShift[] {
  const all = typesIn(facts.shardGroups, group)
  const types = requiredTypes(all, withdrawn)
  const judged = types.filter((type) => definition === undefined || type === definition)
  const hosts = shardHosts(facts.members(), types)
  const cohorts = [...Map.groupBy(hosts, (member) => releaseOf(member, all).join()).values()]
  const rankOf = (cohort: readonly Member[]): number =>
    (towards === 'newest' ? 1 : -1) * judged.reduce((sum, type) => sum + versionOf(cohort, type), 0)
  const [to] = cohorts
    .filter((cohort) => label === undefined || cohort.some(({ labels }) => labels.includes(label)))
    .toSorted((a, b) => rankOf(b) - rankOf(a))
  if (to === undefined) return []
  const behind = cohorts.filter((cohort) => rankOf(cohort) < rankOf(to))
  const waiting = facts.shards().flatMap(({ shard, owner, target = owner }) => {
    const from = behind.find((cohort) => cohort.some(({ number }) => number === target))
    return groupOf(shard) === group && from !== undefined ? [{ shard, from }] : []
  })
  const wanted = Math.ceil(shardCount * share) - (shardCount - waiting.length)
  const chosen = Map.groupBy(waiting.slice(0, Math.max(0, wanted)), ({ from }) => from)
  return Array.from(chosen, ([from, some]) => ({
    types: types.filter((type) => versionOf(from, type) !== versionOf(to, type)),
    shards: some.map(({ shard }) => shard),
    from,
    to,
  }))
}

function versionOf([member]: readonly Member[], type: string): number {
  return versionIn(member?.hosts ?? [], type)
}
