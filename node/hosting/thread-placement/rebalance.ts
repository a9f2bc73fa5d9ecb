// Pure planner for moving roots between threads.
import { LoadModel } from './load-model.ts'
import type { BalanceFacts, BalanceRoot, TrafficRate } from './load-model.ts'

/** Maximum moves per plan. Each pauses a root, and their effect should be measured before planning more. */
const movesMaxDefault = 10
/** Tolerated utilization gap between the busiest and the idlest thread. */
const toleranceShareDefault = 0.15
/** Cooldown after a move, to prevent oscillation. */
const recoveryMsDefault = 60_000
/** Minimum cross-thread messages per second that a move must save. */
const gainRateMin = 20
/** Minimum gain of a move, as a fraction of the tolerance. */
const gainOfTolerance = 1 / 8
/** Extra cost of a cross-thread message, in seconds of thread time (2 µs). */
const crossingShare = 2e-6

/** Floating-point tolerance. */
const roundingShare = 1e-9

/** `spread` equalizes load. `rebalance` colocates roots with heavy mutual traffic while preserving balance. */
export type Goal = 'spread' | 'rebalance'

export interface BalanceOptions {
  readonly movesMax?: number
  readonly toleranceShare?: number
}

export interface PlannedMove {
  readonly path: string
  readonly from: number
  readonly to: number
  /** With `spread` the part of a thread's time by which the two come closer; with `rebalance` messages each second that no longer cross. */
  readonly gain: number
  /** One-line explanation. */
  readonly why: string
}

/**
 * Plans moves in execution order, best first, at most one per root. No move raises the imbalance above the larger
 * of its previous value and the tolerance. Modelled on Orleans' activation repartitioning (greedy, bounded, with
 * tolerance and cooldown), without swaps.
 */
export function planMoves(goal: Goal, facts: BalanceFacts, options: BalanceOptions = {}): PlannedMove[] {
  const tolerance = options.toleranceShare ?? toleranceShareDefault
  const model = new LoadModel(facts)
  const free = new Set(
    facts.roots.filter(
      ({ slot, moves, movedMs }) =>
        moves && model.has(slot) && (movedMs === undefined || facts.nowMs >= movedMs + recoveryMsDefault),
    ),
  )
  const plan: PlannedMove[] = []
  while (plan.length < (options.movesMax ?? movesMaxDefault)) {
    const next =
      goal === 'spread'
        ? nextSpreadMove(model, free, tolerance)
        : nextAffinityMove(model, { free, tolerance, talk: facts.talk })
    if (next === undefined) break
    model.move(next.root, next.to)
    free.delete(next.root)
    const { root, from, to, gain, why } = next
    plan.push({ path: root.path, from, to, gain, why })
  }
  return plan
}

/** How far the busiest and the idlest thread are apart. */
export function imbalance(facts: BalanceFacts): number {
  return new LoadModel(facts).imbalance
}

interface Candidate {
  readonly root: BalanceRoot
  readonly from: number
  readonly to: number
  readonly gain: number
  readonly why: string
}

/** Picks a move from the busiest possible source to the idlest possible target. */
function nextSpreadMove(
  model: LoadModel,
  free: ReadonlySet<BalanceRoot>,
  tolerance: number,
): Candidate | undefined {
  const slots = model.slotsByLoad()
  for (const from of slots.toReversed()) {
    const roots = [...free].filter((root) => model.slotOf(root.path) === from)
    for (const to of slots) {
      const gap = model.load(from) - model.load(to)
      if (gap <= tolerance) break
      const root = bestToGive(model, roots, { from, to, gap, gainMin: tolerance * gainOfTolerance })
      if (root === undefined) continue
      const why = `thread ${from} is ${percent(model.load(from))} busy, thread ${to} ${percent(model.load(to))}; it takes ${percent(model.loadOf(root))}`
      return { root, from, to, gain: relief(model.loadOf(root), gap), why }
    }
  }
  return undefined
}

function bestToGive(
  model: LoadModel,
  roots: readonly BalanceRoot[],
  between: { readonly from: number; readonly to: number; readonly gap: number; readonly gainMin: number },
): BalanceRoot | undefined {
  const { from, to, gap, gainMin } = between
  let best: BalanceRoot | undefined
  let bestGain = 0
  for (const root of roots) {
    const relieved = relief(model.loadOf(root), gap)
    if (relieved < gainMin || relieved <= 0) continue
    // Account for the cross-thread traffic that the move adds or saves.
    const gain = relieved + model.localityGain(root.path, { from, to }) * crossingShare
    if (gain > bestGain || (gain === bestGain && best !== undefined && root.path < best.path)) {
      best = root
      bestGain = gain
    }
  }
  return best
}

/** Reduction in the maximum load of the two threads. */
function relief(load: number, gap: number): number {
  return Math.min(load, gap - load)
}

/** The move that keeps most messages within a thread. */
function nextAffinityMove(
  model: LoadModel,
  {
    free,
    tolerance,
    talk,
  }: {
    readonly free: ReadonlySet<BalanceRoot>
    readonly tolerance: number
    readonly talk: readonly TrafficRate[]
  },
): Candidate | undefined {
  const byPath = new Map([...free].map((root) => [root.path, root]))
  let best: Candidate | undefined
  for (const { a, b } of talk) {
    for (const [path, other] of [
      [a, b],
      [b, a],
    ] as const) {
      const candidate = affinityCandidate(model, byPath.get(path), { other, tolerance })
      if (candidate !== undefined && (best === undefined || isBetter(candidate, best))) best = candidate
    }
  }
  return best
}

function affinityCandidate(
  model: LoadModel,
  root: BalanceRoot | undefined,
  { other, tolerance }: { readonly other: string; readonly tolerance: number },
): Candidate | undefined {
  const to = model.slotOf(other)
  const from = root === undefined ? undefined : model.slotOf(root.path)
  if (root === undefined || from === undefined || to === undefined || from === to) return undefined
  const gain = model.localityGain(root.path, { from, to })
  if (!(gain >= gainRateMin)) return undefined
  const after = model.imbalanceAfter(root, to)
  if (after > Math.max(tolerance, model.imbalance) + roundingShare) return undefined
  const rate = Math.round(model.rateBetween(root.path, other))
  const why = `it and "${other}" in thread ${to} send each other ${rate} messages/s; ${Math.round(gain)} fewer cross in all`
  return { root, from, to, gain, why }
}

function isBetter(one: Candidate, other: Candidate): boolean {
  if (one.gain !== other.gain) return one.gain > other.gain
  return one.root.path === other.root.path ? one.to < other.to : one.root.path < other.root.path
}

function percent(share: number): string {
  return `${Math.round(share * 100)} %`
}
