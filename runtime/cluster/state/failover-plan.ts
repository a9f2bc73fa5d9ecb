// Plans failover for roots that lost their member. Colocated roots are assigned together.
import { prefixesOf } from './home-table.ts'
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
export function planFailover(homes: Iterable<Home>, spread: Spread): readonly FailoverOutcome[] {
  const { stopped = [], kept = [] } = Object.groupBy(homes, ({ onLoss }) =>
    onLoss === 'stop' ? 'stopped' : 'kept',
  )
  const gone = inOrder(stopped).map((home) => ({ home, to: 'stopped' as const }))
  const fates = colocatedGroups(kept).flatMap((group) => {
    const to = isWaiting(group) ? 0 : (spread.assign(definitionsOf(group)) ?? 0)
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
    const definitions = definitionsOf(group)
    const waiting = group.find(waits)
    const to = waiting === undefined ? deps.spread.assign(definitions) : deps.named(waiting.node, definitions)
    return to === undefined ? [] : group.map((home) => ({ home, to }))
  })
}

export interface AssignmentDeps {
  readonly spread: Spread
  named(node: string, definitions: readonly string[]): number | undefined
}

export interface Assignment {
  readonly home: Home
  readonly to: number
}

function isWaiting(group: readonly Home[]): boolean {
  return group.some(waits)
}

function waits({ onLoss }: Home): boolean {
  return onLoss === 'wait' || onLoss === 'follow'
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
