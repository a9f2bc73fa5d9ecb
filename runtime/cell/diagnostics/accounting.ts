// Message accounting: every accepted message is handled, queued, stashed, in progress or a dead letter.
import { busy } from '../cell-flags.ts'
import type { Cell, Host } from '../cell.ts'
import type { DeadReason } from '../../messaging/dead-letters.ts'

/** One actor's message counters; `accepted` must equal the sum of the others. */
export interface Account {
  readonly accepted: number
  readonly handled: number
  readonly waiting: number
  readonly stashed: number
  /** 1 while a handler runs. */
  readonly inHand: number
  readonly dead: number
  /** Never accepted: not part of the sum. */
  readonly refused: number
}

/** A runtime's message counters, with any discrepancies. */
export interface Audit extends Account {
  readonly actors: number
  readonly deadLetters: Readonly<Record<string, number>>
  readonly isBalanced: boolean
  readonly differences: readonly string[]
}

/** Reads a cell's counters. None is derived from the others, so their sum is a real check. */
export function accountOf(cell: Cell): Account {
  const extras = cell.extrasIfAny
  const isInHand = cell.host.current?.to === cell || ((cell.flags & busy) !== 0 && cell.current !== undefined)
  return {
    accepted: cell.accepted,
    handled: cell.handled,
    waiting: cell.waiting,
    stashed: extras?.stash?.length ?? 0,
    inHand: isInHand ? 1 : 0,
    dead: sum(extras?.deadIfAny),
    refused: sum(extras?.refusedIfAny),
  }
}

/** Message outcomes across all incarnations of an actor, including its terminated children. */
export interface Tally {
  /** Handled, and not answered with a fault. */
  readonly good: number
  /** Answered with a fault, or dead. */
  readonly failed: number
}

/** Dead-letter reasons that are not failures: a normal stop, or a sender that stopped waiting. */
const harmless: ReadonlySet<DeadReason> = new Set(['actor-stopped', 'message-unwanted'])

export function tallyOf({ handled, extrasIfAny: extras }: Cell): Tally {
  if (extras === undefined) return { good: handled, failed: 0 }
  const { faults, goodBelow, failedBelow, deadIfAny, refusedIfAny } = extras
  let failed = faults + failedBelow
  for (const letters of [deadIfAny, refusedIfAny])
    for (const [reason, count] of letters ?? []) if (!harmless.has(reason)) failed += count
  return { good: handled - faults + goodBelow, failed }
}

/** Counts a failure of an actor's work that no message reports. */
export function countFailure(host: Host, path: string): void {
  const cell = host.registry.get(path)
  if (cell !== undefined) cell.extras.failedBelow++
}

/** Adds a terminated child's tally to its parent, so subtree totals never decrease. */
export function addChildTally({ extras }: Cell, child: Cell): void {
  const { good, failed } = tallyOf(child)
  extras.goodBelow += good
  extras.failedBelow += failed
}

/** Reconciles a runtime's counters in O(actors). */
export function audit(host: Host, cells: Iterable<Cell>): Audit {
  const { totals, deadLetters } = host
  const sums = {
    accepted: totals.accepted,
    handled: totals.handled,
    waiting: 0,
    stashed: 0,
    inHand: 0,
    dead: totals.deadInCells,
    refused: totals.refused,
  }
  const differences: string[] = []
  let actors = 0
  for (const cell of cells) {
    const account = accountOf(cell)
    actors++
    sums.accepted += account.accepted
    sums.handled += account.handled
    sums.waiting += account.waiting
    sums.stashed += account.stashed
    sums.inHand += account.inHand
    sums.dead += account.dead
    if (!isBalanced(account)) differences.push(`${cell.path}: ${JSON.stringify(account)}`)
  }
  if (!isBalanced(sums)) differences.push(`node: ${JSON.stringify(sums)}`)
  if (sums.dead + sums.refused - totals.deadElsewhere !== deadLetters.total) {
    differences.push(
      `dead letters: ${deadLetters.total} recorded and ${totals.deadElsewhere} elsewhere, ${sums.dead} dead and ${sums.refused} refused`,
    )
  }
  if (actors !== totals.actors) differences.push(`actors: ${totals.actors} counted, ${actors} found`)
  return {
    ...sums,
    actors,
    deadLetters: deadLetters.counts(),
    isBalanced: differences.length === 0,
    differences,
  }
}

/** Whether an account's sum reconciles. */
export function isBalanced(account: Account): boolean {
  const { accepted, handled, waiting, stashed, inHand, dead } = account
  return accepted === handled + waiting + stashed + inHand + dead
}

function sum(counts: ReadonlyMap<unknown, number> | undefined): number {
  let total = 0
  for (const count of counts?.values() ?? []) total += count
  return total
}
