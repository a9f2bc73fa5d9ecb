// C-ACCURACY: tolerated faults cause no removal, and longer failures cause a timely one.
import { broken, kept } from './verdict.ts'
import type { Verdict } from './verdict.ts'

export interface MemberFault {
  readonly type: 'fault'
  readonly member: number
  /** A description, such as `kill -9`. */
  readonly what: string
  readonly fromMs: number
  /** Undefined if it lasted to the end. */
  readonly untilMs?: number | undefined
  /** Whether the fault is within the documented tolerance, and so must not cause a removal. */
  readonly isBorne: boolean
}

export interface MemberRemoved {
  readonly type: 'removed'
  readonly member: number
  /** The name of its node. */
  readonly node: string
  readonly atMs: number
}

export type AccuracyEvent = MemberFault | MemberRemoved

export interface AccuracyBounds {
  /** A fault that is not tolerated and lasts this long must have caused a removal. */
  readonly removedMsMax: number
  /** How long after a fault ends a removal is still justified. */
  readonly afterMsMax: number
  /** The end of the history. */
  readonly endMs: number
}

/** Guarantee N5 and the failure detection bounds. */
export function checkAccuracy(history: readonly AccuracyEvent[], bounds: AccuracyBounds): Verdict {
  const removals = history.filter((event) => event.type === 'removed')
  const faults = history.filter((event) => event.type === 'fault')
  for (const removal of removals) {
    const reason = falseRemoval(removal, faults, bounds)
    if (reason !== undefined) return broken(reason)
  }
  for (const fault of faults) {
    const reason = missed(fault, removals, bounds)
    if (reason !== undefined) return broken(reason)
  }
  return kept(faults.length, 'faults')
}

function falseRemoval(
  { member, node, atMs }: MemberRemoved,
  faults: readonly MemberFault[],
  { afterMsMax }: AccuracyBounds,
): string | undefined {
  const own = faults.filter((fault) => fault.member === member)
  const isJust = own.some(
    ({ isBorne, fromMs, untilMs = Infinity }) => !isBorne && fromMs <= atMs && atMs <= untilMs + afterMsMax,
  )
  if (isJust) return undefined
  const borne = own.findLast(({ fromMs }) => fromMs <= atMs)
  const removal = `node ${node} (member ${member}) was removed at ${Math.round(atMs)} ms`
  if (borne === undefined) return `${removal}, and nothing had happened to it`
  const why = borne.isBorne
    ? 'which must be tolerated'
    : `which had ended ${Math.round(atMs - (borne.untilMs ?? atMs))} ms earlier (${afterMsMax} ms are allowed)`
  return `${removal}, and its last fault was "${borne.what}", ${why}`
}

function missed(
  fault: MemberFault,
  removals: readonly MemberRemoved[],
  { removedMsMax, endMs }: AccuracyBounds,
): string | undefined {
  const { member, what, fromMs, untilMs = Infinity, isBorne } = fault
  const dueMs = fromMs + removedMsMax
  if (isBorne || Math.min(untilMs, endMs) < dueMs) return undefined
  const removal = removals.find((one) => one.member === member)
  if (removal !== undefined && removal.atMs <= dueMs) return undefined
  const came = removal === undefined ? 'it was not removed' : `it was removed at ${removal.atMs} ms`
  return `member ${member} was lost by "${what}" at ${fromMs} ms, ${came}, and ${removedMsMax} ms are allowed`
}
