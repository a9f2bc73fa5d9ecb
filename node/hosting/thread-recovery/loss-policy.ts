// Pure policy that decides what happens to the roots of a lost thread. `Respawner` applies the result.
import { spend } from '../../../supervisors/budget.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import { failedExit, NODE_LOST, STOPPED } from '../../../runtime/protocol/exit.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { RestartType } from '../../../runtime/definitions/supervision.ts'
import type { BudgetLimits } from '../../../supervisors/budget.ts'

/** Strike budget per root. Being the main suspect for a loss costs two strikes, so a second such loss ends the root. */
export const lossBudgetDefault: BudgetLimits = Object.freeze({ intensity: 3, periodMs: 60_000 })

/** A root's history of thread losses. */
export interface LossRecord {
  /** Times at which its thread was lost, oldest first. */
  readonly losses: readonly number[]
  /** Times of its strikes, oldest first. */
  readonly strikes: readonly number[]
}

export interface LostRoot {
  readonly path: string
  readonly restart: RestartType
  /** The root was already stopping. */
  readonly isEnding: boolean
  /** A handler of its tree ran when the thread was lost; undefined if that is not known. */
  readonly wasRunning: boolean | undefined
  /** The kind of thread that hosted it. */
  readonly home: 'shared' | 'dedicated' | 'quarantine'
  readonly record: LossRecord
}

export interface LossFacts {
  readonly nowMs: number
  /** The node terminated the thread deliberately, so no root gets a strike. */
  readonly isBlameless: boolean
  /** The thread ran out of memory. Entities leave a full thread, so the culprit may be none of its roots. */
  readonly isOutOfMemory?: boolean
  /** A quarantine thread is available. */
  readonly hasQuarantine: boolean
  readonly budget?: BudgetLimits
}

/** `respawn` in the replacement · `quarantine` in the quarantine thread, away from the others · `end` for good, with that exit. */
export type LossDecision = {
  readonly path: string
  /** The updated history. */
  readonly record: LossRecord
  /** One-line explanation. */
  readonly why: string
  /** It is the one suspect, and keeps running. */
  readonly isBlamed?: true
} & ({ readonly act: 'respawn' | 'quarantine' } | { readonly act: 'end'; readonly exit: Exit })

/**
 * Returns a decision per root, in order. Permanent and transient roots respawn until they exceed the strike budget.
 * - A root whose handler was running gets two strikes and is quarantined.
 * - If that is unknown, the suspects are the roots with the most recent losses. A single suspect is treated as
 *   above, except that it gets no strike if a shared thread ran out of memory.
 *   Otherwise half are quarantined, which isolates the culprit by bisection.
 * - Without a quarantine thread, each suspect gets one strike.
 */
export function decideAfterLoss(roots: readonly LostRoot[], facts: LossFacts): LossDecision[] {
  const budget = facts.budget ?? lossBudgetDefault
  const back = roots.filter((root) => !root.isEnding && root.restart !== 'temporary')
  const remembered = new Map(back.map((root) => [root, remember(root.record.losses, facts.nowMs, budget)]))
  const suspicions = facts.isBlameless ? new Map<LostRoot, Suspicion>() : suspected(back, remembered, facts)
  return roots.map((root) => {
    const losses = remembered.get(root)
    if (losses === undefined) return endDecision(root)
    if (facts.isBlameless)
      return {
        path: root.path,
        record: root.record,
        act: placeOf(root),
        why: 'its thread was ended by the node',
      }
    return respawnDecision(root, losses, { suspicion: suspicions.get(root), facts, budget })
  })
}

interface Suspicion {
  readonly strikes: 0 | 1 | 2
  readonly isApart: boolean
  readonly why: string
}

function suspected(
  roots: readonly LostRoot[],
  losses: ReadonlyMap<LostRoot, readonly number[]>,
  { hasQuarantine, isOutOfMemory = false }: LossFacts,
): Map<LostRoot, Suspicion> {
  const running = roots.filter(({ wasRunning }) => wasRunning === true)
  if (running.length > 0) return sameFor(running, { strikes: 2, isApart: true, why: 'its handler ran' })
  const unknown = roots.filter(({ wasRunning }) => wasRunning === undefined)
  const most = Math.max(0, ...unknown.map((root) => losses.get(root)?.length ?? 0))
  const suspects = unknown.filter((root) => losses.get(root)?.length === most)
  if (suspects.length === 1) {
    if (isOutOfMemory && hasQuarantine && suspects[0]?.home === 'shared')
      return sameFor(suspects, {
        strikes: 0,
        isApart: true,
        why: 'it was in a thread that ran out of memory',
      })
    const why = unknown.length === 1 ? 'it was the only suspect' : `it was in ${most} lost threads`
    return sameFor(suspects, { strikes: 2, isApart: true, why })
  }
  if (!hasQuarantine)
    return sameFor(suspects, { strikes: 1, isApart: false, why: 'the cause of the loss is unknown' })
  if (most < 2) return new Map()
  const half = Math.ceil(suspects.length / 2)
  const why = `it was in ${most} lost threads, as ${suspects.length - 1} more`
  const stays = sameFor(suspects.slice(0, half), { strikes: 0, isApart: false, why })
  const goes = sameFor(suspects.slice(half), { strikes: 0, isApart: true, why })
  return new Map([...stays, ...goes])
}

function sameFor(roots: readonly LostRoot[], suspicion: Suspicion): Map<LostRoot, Suspicion> {
  return new Map(roots.map((root) => [root, suspicion]))
}

function endDecision({ path, record, isEnding }: LostRoot): LossDecision {
  return isEnding
    ? { path, record, act: 'end', exit: STOPPED, why: 'it was already stopping' }
    : { path, record, act: 'end', exit: NODE_LOST, why: 'it is temporary' }
}

function respawnDecision(
  root: LostRoot,
  losses: readonly number[],
  {
    suspicion,
    facts,
    budget,
  }: {
    readonly suspicion: Suspicion | undefined
    readonly facts: LossFacts
    readonly budget: BudgetLimits
  },
): LossDecision {
  const { path } = root
  let strikes: readonly number[] = root.record.strikes
  for (let left = suspicion?.strikes ?? 0; left > 0; left--) {
    const spent = spend(strikes, facts.nowMs, budget)
    strikes = spent.restartsAt
    if (!spent.exhausted) continue
    const fault = killerFault(root, strikes.length, budget)
    return { path, record: { losses, strikes }, act: 'end', exit: failedExit(fault), why: fault.message }
  }
  const record = { losses, strikes }
  if (suspicion === undefined) return { path, record, act: placeOf(root), why: 'it lived in the lost thread' }
  const isApart = suspicion.isApart && facts.hasQuarantine && root.home !== 'dedicated'
  // Bisection also applies inside the quarantine thread: half of the suspects leave it.
  const act = isApart ? 'quarantine' : 'respawn'
  return { path, record, act, why: suspicion.why, ...(suspicion.strikes === 2 && { isBlamed: true }) }
}

function placeOf({ home }: LostRoot): 'respawn' | 'quarantine' {
  return home === 'quarantine' ? 'quarantine' : 'respawn'
}

/** Records a loss and drops those older than the budget period. */
function remember(losses: readonly number[], nowMs: number, { periodMs }: BudgetLimits): readonly number[] {
  return [...losses.filter((atMs) => nowMs <= atMs + periodMs), nowMs].slice(-lossesKeptMax)
}

/** Losses retained per root: enough to bisect a million suspects. */
const lossesKeptMax = 32

function killerFault(
  { path, restart }: LostRoot,
  strikes: number,
  { intensity, periodMs }: BudgetLimits,
): Fault {
  return new Fault(
    'thread-killer',
    `Cannot start "${path}" again: it is blamed with ${strikes} strikes within ${periodMs} ms for threads that were lost, ${intensity} are allowed`,
    {
      hint: 'Check why the threads were lost, fix the actor, and spawn it again.',
      details: { path, restart, strikes, intensity, periodMs },
    },
  )
}
