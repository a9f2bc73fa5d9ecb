// Atomically removes a member and reassigns or releases its roots, leases and shards.
import { councilLevels } from '../state/council-levels.ts'
import { isOpen, isVisitor } from '../state/member.ts'
import { hosting } from '../placement/hosting.ts'
import { Spread } from '../placement/spread.ts'
import { decisionsMax } from '../state/decision.ts'
import { assignHome, releaseHome } from './home-handlers.ts'
import { planFailover, planAssignments } from '../state/failover-plan.ts'
import { shardOwners } from '../state/entity-setting.ts'
import { placeShards } from '../placement/shard-placement.ts'
import { hasRollbackEnded, requiredTypes, withdrawnKey } from '../placement/withdrawn-types.ts'
import { releaseOf, shardHosts, typesIn } from '../placement/shard-hosts.ts'
import { groupOf, shardCount } from '../placement/shard-of.ts'
import { beginHold, endHold } from './placement-hold.ts'
import { isMirrored } from '../state/home.ts'
import { hasRejoinedDrained, isRetired } from '../state/kept-drain.ts'
import { setWithout } from '../state/replicas/retirement.ts'
import type { ShardPlacementFacts } from '../placement/shard-placement.ts'
import { holdersOf, replicaSetsVersion, shardKey } from '../state/replicas/replica-set.ts'
import type { AssignmentDeps } from '../state/failover-plan.ts'
import type { Shard } from '../state/cluster-facts.ts'
import type { Decision, Ended, MemberEnd } from '../state/decision.ts'
import type { StateTables } from '../state/state-tables.ts'
import type { Member } from '../state/member.ts'

export function endMember(
  tables: StateTables,
  member: Member,
  how: { end: MemberEnd; decision: Decision },
): Ended {
  const { members, homes } = tables
  const { number, name, peer, uid } = member
  // A node that an operator gives up in a recovery is not expected back.
  if (how.end === 'removed' && how.decision.by === 0) endHold(tables)
  else beginHold(tables, member)
  tables.expectedBack.delete(number)
  members.remove(member)
  const endsVisit = isVisitor(member) && tables.formatLevel >= councilLevels.visitorEnds
  const retires = isRetired(tables, member)
  // No root may wait for a node that cannot return.
  const { ending = [], others = [] } = Object.groupBy(homes.of(number), (home) =>
    endsVisit || (retires && !isMirrored(home)) ? 'ending' : 'others',
  )
  const fates = [
    ...ending.map((home) => ({ home, to: 'stopped' as const })),
    ...planFailover(others, assignmentDeps(tables)),
  ]
  const count = (isSo: (to: number | 'stopped') => boolean): number =>
    fates.filter(({ to }) => isSo(to)).length
  const ended: Ended = {
    number,
    name,
    peer,
    uid,
    end: how.end,
    view: members.view,
    decision: how.decision,
    rehomed: count((to) => to !== 'stopped' && to !== 0),
    waiting: count((to) => to === 0),
    stopped: count((to) => to === 'stopped'),
    ...(endsVisit && { isVisitor: true }),
  }
  tables.ended = [...tables.ended, ended].slice(-decisionsMax)
  tables.emit({ type: 'member-ended', member, end: how.end, view: members.view, ended })
  for (const { home, to } of fates) {
    if (to === 'stopped') releaseHome(tables, home, 'stopped')
    else assignHome(tables, home, { to: members.get(to), cause: 'lost' })
  }
  if (retires) leaveReplicaSets(tables, name)
  endLeases(tables, number)
  const successor = member.mirrors.find((one) => members.get(one)?.status === 'up')
  // Logs of cluster version 1 must replay with its rule.
  if (tables.formatLevel < replicaSetsVersion && successor !== undefined)
    noteShards(tables, tables.shards.failOver(number, successor))
  rebalanceShards(tables)
  return ended
}

/** A retired node is still in the sets of the roots that ran on it until its end. */
function leaveReplicaSets(tables: StateTables, node: string): void {
  for (const [key, set] of tables.replicas.replicaSets()) {
    if (!holdersOf(set).includes(node)) continue
    const rest = setWithout(set, [node])
    if (rest.inSync.length > 0) tables.setReplicas(key, rest)
    else if (holdersOf(rest).length === 0 && tables.replicas.stopped.has(key)) tables.replicas.delete(key)
  }
}

/** Assigns unassigned roots that now have an eligible member. */
export function assignWaitingRoots(tables: StateTables): void {
  const { members, homes } = tables
  const found = planAssignments(homes.of(0), assignmentDeps(tables))
  for (const { home, to } of found) assignHome(tables, home, { to: members.get(to), cause: 'found' })
}

function assignmentDeps(tables: StateTables): AssignmentDeps {
  const { members, replicas } = tables
  const named = (node: string, definitions: readonly string[]): number | undefined => {
    const member = members.byName(node)
    if (member === undefined || member.status === 'joining') return undefined
    if (member.status === 'draining' && !hasRejoinedDrained(tables, member)) return undefined
    return definitions.every((one) => hosting(member.hosts, one) !== 'none') ? member.number : undefined
  }
  return { spread: spreadOf(tables), replicas, named }
}

/** Rebalances shards across eligible members. */
export function rebalanceShards(tables: StateTables): void {
  const { members, shards, settings, replicas, heldPlacement } = tables
  const isLiving = (number: number): boolean => members.get(number) !== undefined
  if (tables.formatLevel < replicaSetsVersion) {
    noteShards(tables, shards.rebalance(shardOwners(members.all(), settings.keys()), isLiving))
    return
  }
  const previous = shards.all()
  const placed: Shard[] = []
  const keepsRecipients = tables.formatLevel >= councilLevels.servingHandoffs
  const recordsWriters = tables.formatLevel >= councilLevels.keptHandoffMail
  while (placed.length < previous.length) {
    const group = previous.slice(placed.length, placed.length + shardCount)
    endRollback(tables, groupOf(placed.length))
    const hosts = groupHosts(tables, groupOf(placed.length))
    placed.push(
      ...placeShards(group, { ...hosts, replicas, heldPlacement, isLiving, keepsRecipients, recordsWriters }),
    )
  }
  shards.restore(placed)
  for (const shard of placed) {
    const before = previous[shard.shard]
    if (shard.owner !== before?.owner || shard.from !== before.from) noteShards(tables, [shard])
    else if (shard !== before) tables.emit({ type: 'replicas-changed', key: shardKey(shard.shard) })
  }
}

function endRollback(tables: StateTables, group: number): void {
  const key = withdrawnKey(group)
  const withdrawn = tables.settings.get(key)
  if (withdrawn === undefined || !hasRollbackEnded([...tables.members.all()], withdrawn)) return
  tables.settings.delete(key)
  tables.emit({ type: 'setting-changed', key, value: undefined })
}

/** Until a type is in use, and before groups existed, all announced types count and versions do not. */
function groupHosts(
  { members, shards, settings }: StateTables,
  group: number,
): Pick<ShardPlacementFacts, 'eligible' | 'releaseOf'> {
  const types = typesIn(shards.groups, group)
  if (types.length === 0)
    return { eligible: shardOwners(members.all(), settings.keys()), releaseOf: () => [] }
  const releases = new Map(Array.from(members.all(), (member) => [member.number, releaseOf(member, types)]))
  return {
    eligible: shardHosts(members.all(), requiredTypes(types, settings.get(withdrawnKey(group)))).map(
      ({ number }) => number,
    ),
    releaseOf: (member) => releases.get(member) ?? [],
  }
}

export function noteShards(tables: StateTables, changed: readonly Shard[]): void {
  for (const { shard, owner, from, epoch } of changed)
    tables.emit({ type: 'shard-changed', shard, from, to: owner, epoch })
}

function endLeases(tables: StateTables, number: number): void {
  for (const { name, member, epoch } of tables.leases.values()) {
    if (member !== number) continue
    tables.leases.delete(name)
    tables.emit({ type: 'lease-changed', name, from: number, to: 0, epoch })
  }
}

/** An allocator over the members eligible for automatic placement. */
function spreadOf({ members, homes }: StateTables): Spread {
  const open = [...members.all()].filter(isOpen)
  return new Spread(
    open.map(({ number, hosts, load }) => ({ number, hosts, load, roots: homes.countOf(number) })),
  )
}
