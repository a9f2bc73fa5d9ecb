// Validates and resolves journal start positions.
import { Fault } from '../../../runtime/faults/fault.ts'
import { describeValue } from './describe-value.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'

/** The oldest retained record, the next new record, or a position from 1. */
export type From = 'start' | 'now' | number

/** @throws {Fault} `position-invalid` if it is malformed or beyond the tip */
export function positionOf(from: From, tip: number, attempt: string): number {
  if (from === 'start') return 1
  if (from === 'now') return tip
  checkPosition(from, attempt)
  if (from > Math.max(tip, 1)) throw beyondTip(from, tip, attempt)
  return from
}

/** @throws {Fault} `position-invalid` */
export function checkPosition(position: unknown, attempt: string): asserts position is number {
  if (Number.isSafeInteger(position) && (position as number) >= 1) return
  throw new Fault(
    'position-invalid',
    `Cannot ${attempt}: ${describeValue(position)} is not a whole number from 1 to ${Number.MAX_SAFE_INTEGER}`,
    { hint: 'Use a position from an event or projection of this journal.' },
  )
}

/** Happens with a position from another cluster, or a journal restored from an older backup. */
export function beyondTip(position: number, tip: number, attempt: string): Fault {
  return new Fault(
    'position-invalid',
    `Cannot ${attempt}: position ${position} is beyond the end of this journal, whose next position is ${tip}`,
    {
      hint: 'Check whether the position is from another journal, or this journal is an older copy.',
      details: { position, tip },
    },
  )
}

/** Whether the position precedes the oldest retained record, regardless of filters. */
export async function isTruncated(journal: Journal, position: number): Promise<boolean> {
  for (let from = 1; from <= position && from < journal.tip;) {
    const { records, next } = await journal.feed(from, { countMax: 1 })
    const [first] = records
    if (first !== undefined) return position < first.position
    from = next
  }
  return position < journal.tip
}

/** @throws {Fault} `position-invalid` because positions belong to one journal */
export function checkClusterStart(from: From | undefined, attempt: string): void {
  if (from === undefined || from === 'start') return
  throw new Fault(
    'position-invalid',
    `Cannot ${attempt}: the scope "cluster" has no position ${describeValue(from)}`,
    {
      hint: "Leave out `from`, and use a projection to resume after a restart. For only this node's events, set scope: 'node'.",
    },
  )
}
