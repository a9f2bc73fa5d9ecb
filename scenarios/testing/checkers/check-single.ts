// C-SINGLE: incarnations of an identity never overlap, their epochs increase, and stale writes are rejected.
import { broken, kept } from './verdict.ts'
import type { Verdict } from './verdict.ts'

/** An interval in which an incarnation was active, on a clock shared by all nodes. */
export interface ActiveInterval {
  readonly type: 'lived'
  readonly identity: string
  readonly epoch: number
  /** The hosting node incarnation. */
  readonly node: string
  readonly fromMs: number
  /** Exclusive end; undefined if still active. */
  readonly untilMs?: number | undefined
}

/** An external store accepted a write. */
export interface Wrote {
  readonly type: 'wrote'
  readonly identity: string
  readonly epoch: number
  readonly atMs: number
}

export type SingleEvent = ActiveInterval | Wrote

/** Guarantees M1 and N2. An incarnation may pause and resume on the same node and epoch. */
export function checkSingle(history: readonly SingleEvent[]): Verdict {
  let lives = 0
  for (const [identity, events] of Map.groupBy(history, (event) => event.identity)) {
    const lived = events
      .filter((event) => event.type === 'lived')
      .toSorted((a, b) => a.fromMs - b.fromMs || a.epoch - b.epoch)
    lives += lived.length
    const reason = overlap(lived) ?? staleWrite(events, lived)
    if (reason !== undefined) return broken(`"${identity}": ${reason}`)
  }
  return kept(lives, 'lives')
}

function overlap(lived: readonly ActiveInterval[]): string | undefined {
  // Track the latest end so far: a long interval can overlap more than its successor.
  let longest: ActiveInterval | undefined
  let last: ActiveInterval | undefined
  for (const incarnation of lived) {
    if (incarnation.untilMs !== undefined && incarnation.untilMs < incarnation.fromMs)
      return `${describeInterval(incarnation)} ends before it begins`
    if (longest !== undefined && incarnation.fromMs < endOf(longest))
      return `${describeInterval(incarnation)} began at ${incarnation.fromMs} ms, and ${describeInterval(longest)} could act until ${endOf(longest)} ms`
    if (last !== undefined && !follows(last, incarnation))
      return `${describeInterval(incarnation)} came after ${describeInterval(last)}`
    if (longest === undefined || endOf(incarnation) > endOf(longest)) longest = incarnation
    last = incarnation
  }
  return undefined
}

function follows(before: ActiveInterval, after: ActiveInterval): boolean {
  return after.epoch > before.epoch || (after.epoch === before.epoch && after.node === before.node)
}

/** A write is stale once an incarnation with a higher epoch has started. */
function staleWrite(events: readonly SingleEvent[], lived: readonly ActiveInterval[]): string | undefined {
  for (const event of events) {
    if (event.type !== 'wrote') continue
    const newer = lived.find(({ epoch, fromMs }) => epoch > event.epoch && fromMs < event.atMs)
    if (newer !== undefined)
      return `a write of epoch ${event.epoch} was accepted at ${event.atMs} ms, and ${describeInterval(newer)} lived since ${newer.fromMs} ms`
  }
  return undefined
}

function endOf({ untilMs }: ActiveInterval): number {
  return untilMs ?? Infinity
}

function describeInterval({ epoch, node }: ActiveInterval): string {
  return `epoch ${epoch} on ${node}`
}
