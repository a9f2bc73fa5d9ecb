// C-SINGLE: incarnations of an identity never overlap, their epochs increase, and stale writes are rejected.
import { broken, kept } from './verdict.ts'
import type { Verdict } from './verdict.ts'

/** An interval in which an incarnation was active, on a clock shared by all nodes. */
export interface Lived {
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

export type SingleEvent = Lived | Wrote

/** Guarantees M1 and N2. An incarnation may pause and resume on the same node and epoch. */
export function checkSingle(story: readonly SingleEvent[]): Verdict {
  let lives = 0
  for (const [identity, events] of Map.groupBy(story, (event) => event.identity)) {
    const lived = events
      .filter((event) => event.type === 'lived')
      .toSorted((a, b) => a.fromMs - b.fromMs || a.epoch - b.epoch)
    lives += lived.length
    const reason = overlap(lived) ?? staleWrite(events, lived)
    if (reason !== undefined) return broken(`"${identity}": ${reason}`)
  }
  return kept(lives, 'lives')
}

function overlap(lived: readonly Lived[]): string | undefined {
  // Track the latest end so far: a long interval can overlap more than its successor.
  let longest: Lived | undefined
  let last: Lived | undefined
  for (const life of lived) {
    if (life.untilMs !== undefined && life.untilMs < life.fromMs) return `${told(life)} ends before it begins`
    if (longest !== undefined && life.fromMs < endOf(longest))
      return `${told(life)} began at ${life.fromMs} ms, and ${told(longest)} could act until ${endOf(longest)} ms`
    if (last !== undefined && !follows(last, life)) return `${told(life)} came after ${told(last)}`
    if (longest === undefined || endOf(life) > endOf(longest)) longest = life
    last = life
  }
  return undefined
}

function follows(before: Lived, after: Lived): boolean {
  return after.epoch > before.epoch || (after.epoch === before.epoch && after.node === before.node)
}

/** A write is stale once an incarnation with a higher epoch has started. */
function staleWrite(events: readonly SingleEvent[], lived: readonly Lived[]): string | undefined {
  for (const event of events) {
    if (event.type !== 'wrote') continue
    const newer = lived.find(({ epoch, fromMs }) => epoch > event.epoch && fromMs < event.atMs)
    if (newer !== undefined)
      return `a write of epoch ${event.epoch} was accepted at ${event.atMs} ms, and ${told(newer)} lived since ${newer.fromMs} ms`
  }
  return undefined
}

function endOf({ untilMs }: Lived): number {
  return untilMs ?? Infinity
}

function told({ epoch, node }: Lived): string {
  return `epoch ${epoch} on ${node}`
}
