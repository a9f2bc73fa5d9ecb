// Plans failover for roots that lost their member. Colocated roots are assigned together.
import { beginningsOf } from './home-table.ts'
import type { Spread } from '../placement/spread.ts'
import type { Home } from './home.ts'

export interface Fate {
  readonly home: Home
  /** The new member, 0 if none is eligible, or `stopped` to free the name. */
  readonly to: number | 'stopped'
}

/**
 * Plans for all roots of an ended member. `stop` roots are released and impose no colocation. If one root of a
 * colocated group waits, the whole group does.
 */
export function fatesOf(homes: Iterable<Home>, spread: Spread): readonly Fate[] {
  const { stopped = [], kept = [] } = Object.groupBy(homes, ({ onLoss }) =>
    onLoss === 'stop' ? 'stopped' : 'kept',
  )
  const gone = inOrder(stopped).map((home) => ({ home, to: 'stopped' as const }))
  const fates = clans(kept).flatMap((clan) => {
    const to = isWaiting(clan) ? 0 : (spread.give(definitionsOf(clan)) ?? 0)
    return clan.map((home) => ({ home, to }))
  })
  return [...gone, ...fates]
}

/**
 * Finds members for unassigned roots. `named` resolves a node name to a member that is up and hosts the
 * definitions.
 * @param homes all unassigned roots
 * @returns the roots that can be assigned
 */
export function foundHomes(homes: Iterable<Home>, ways: FindWays): readonly FoundHome[] {
  return clans(homes).flatMap((clan) => {
    const definitions = definitionsOf(clan)
    const waiting = clan.find(waits)
    const to = waiting === undefined ? ways.spread.give(definitions) : ways.named(waiting.node, definitions)
    return to === undefined ? [] : clan.map((home) => ({ home, to }))
  })
}

export interface FindWays {
  readonly spread: Spread
  named(node: string, definitions: readonly string[]): number | undefined
}

export interface FoundHome {
  readonly home: Home
  readonly to: number
}

function isWaiting(clan: readonly Home[]): boolean {
  return clan.some(waits)
}

function waits({ onLoss }: Home): boolean {
  return onLoss === 'wait' || onLoss === 'follow'
}

function definitionsOf(clan: readonly Home[]): string[] {
  return clan.map(({ definition }) => definition)
}

/** Groups roots that must be colocated. Groups are complete because they shared a member. */
function clans(homes: Iterable<Home>): Home[][] {
  const ordered = inOrder(homes)
  const tops = new Set(ordered.map(({ top }) => top))
  const highest = (top: string): string => beginningsOf(top).find((beginning) => tops.has(beginning)) ?? top
  return [...Map.groupBy(ordered, ({ top }) => highest(top)).values()]
}

/** Epochs are unique, so the plan does not depend on index order. */
function inOrder(homes: Iterable<Home>): Home[] {
  return [...homes].toSorted((a, b) => a.epoch - b.epoch)
}
