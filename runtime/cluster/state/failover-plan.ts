// Plans failover for roots that lost their member. Colocated roots are assigned together.
import { prefixesOf } from '../../contracts/path.ts'
import { actorOnLoss } from './home.ts'
import { hosting } from '../placement/hosting.ts'
import { inSyncMembers, missingHolders, noReplicas } from './replicas/replica-set.ts'
import { isOpen } from './member.ts'
import type { ReplicaFacts } from './replicas/replica-set.ts'
import type { Spread } from '../placement/spread.ts'
import type { Home } from './home.ts'

export interface FailoverOutcome {
  readonly home: Home
  /** The new member, 0 if none is eligible, or `stopped` to free the name. */
  readonly to: number | 'stopped'
}

/**
 * Plans for all roots of an ended member. `stop` roots are released and impose no colocation. If one root of a
 * colocated group waits, the whole group does.
 */
export function planFailover(homes: Iterable<Home>, deps: AssignmentDeps): readonly FailoverOutcome[] {
  const { stopped = [], kept = [] } = Object.groupBy(homes, (home) =>
    actorOnLoss(home) === 'stop' ? 'stopped' : 'kept',
  )
  const gone = inOrder(stopped).map((home) => ({ home, to: 'stopped' as const }))
  const fates = colocatedGroups(kept).flatMap((group) => {
    const to = chooseMember(group, deps) ?? 0
    return group.map((home) => ({ home, to }))
  })
  return [...gone, ...fates]
}

/**
 * Finds members for unassigned roots. `named` resolves a node name to a member that is up and hosts the
 * definitions.
 * @param homes all unassigned roots
 * @returns the roots that can be assigned
 */
export function planAssignments(homes: Iterable<Home>, deps: AssignmentDeps): readonly Assignment[] {
  return colocatedGroups(homes).flatMap((group) => {
    const to = chooseMember(group, deps)
    return to === undefined ? [] : group.map((home) => ({ home, to }))
  })
}

export interface AssignmentDeps {
  readonly spread: Spread
  readonly replicas: ReplicaFacts
  named(node: string, definitions: readonly string[]): number | undefined
}

export interface Assignment {
  readonly home: Home
  readonly to: number
}

/**
 * Durable roots stay unassigned while their records are unavailable. If no in-sync replica can host them, another
 * member gets them and copies the records before it starts them.
 */
function chooseMember(
  group: readonly Home[],
  { spread, replicas, named }: AssignmentDeps,
): number | undefined {
  const definitions = definitionsOf(group)
  const sets = group.map(({ top }) => replicas.replicas(top)).filter((set) => set !== noReplicas)
  if (sets.some((set) => missingHolders(replicas, set).length > 0)) return undefined
  const pinned = group.find(
    ({ top, onLoss }) => onLoss === 'wait' || (onLoss === 'follow' && replicas.replicas(top) === noReplicas),
  )
  if (pinned !== undefined) return named(pinned.node, definitions)
  const hosts = inSyncMembers(replicas, sets[0] ?? noReplicas).filter((member) =>
    definitions.every((one) => hosting(member.hosts, one) !== 'none'),
  )
  const replica = hosts.find(isOpen)
  if (replica !== undefined) return replica.number
  return hosts.some(({ status }) => status === 'joining') ? undefined : spread.assign(definitions)
}

function definitionsOf(group: readonly Home[]): string[] {
  return group.map(({ definition }) => definition)
}

/** Groups roots that must be colocated. Groups are complete because they shared a member. */
function colocatedGroups(homes: Iterable<Home>): Home[][] {
  const ordered = inOrder(homes)
  const rootPaths = new Set(ordered.map(({ top: rootPath }) => rootPath))
  const highest = (rootPath: string): string =>
    prefixesOf(rootPath).find((beginning) => rootPaths.has(beginning)) ?? rootPath
  return [...Map.groupBy(ordered, ({ top: rootPath }) => highest(rootPath)).values()]
}

/** Epochs are unique, so the plan does not depend on index order. */
function inOrder(homes: Iterable<Home>): Home[] {
  return [...homes].toSorted((a, b) => a.epoch - b.epoch)
}
