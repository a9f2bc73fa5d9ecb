// Per-thread message counters and their aggregation, including messages in flight between threads.
import { OutboundHandler } from '../../../transports/routing/outbound.ts'
import type { Audit } from '../../../runtime/cell/diagnostics/accounting.ts'
import type { Runtime } from '../../../runtime/runtime.ts'

/** Messages between one thread and another, as one of the two has counted them. */
export interface LinkCount {
  readonly thread: number
  readonly sent: number
  readonly read: number
}

export interface ThreadCounters {
  readonly thread: number
  readonly audit: Audit
  readonly links: readonly LinkCount[]
  /** Messages queued while their route is resolved. */
  readonly held: number
}

/** Totals over the threads that responded. */
export interface NodeAudit extends Audit {
  /** Messages in flight between threads. */
  readonly onTheWay: number
  readonly threads: number
  /** Threads lost since startup. Their counts are missing. */
  readonly lostThreads: number
  /** Slots of threads that did not respond. Their counts are missing. */
  readonly silent: readonly number[]
}

export function countersOf(thread: number, runtime: Runtime): ThreadCounters {
  return { thread, audit: runtime.audit(), ...trafficOf(runtime) }
}

/** Only the cross-thread counters. */
export function trafficOf({ host }: Runtime): Pick<ThreadCounters, 'links' | 'held'> {
  const { remoting: elsewhere } = host
  if (!(elsewhere instanceof OutboundHandler)) return { links: [], held: 0 }
  const links = [...elsewhere.router.links.values()].map(({ thread, messagesSent, messagesRead }) => ({
    thread,
    sent: messagesSent,
    read: messagesRead,
  }))
  return { links, held: elsewhere.router.held }
}

/**
 * Merges counters sampled at different times. A link with fewer messages sent than read is reported as a
 * discrepancy.
 * @param later a second sample, taken after all threads responded, so it covers every message read in the first
 * @param slotOf maps a thread id to its user-visible slot
 */
export function mergeCounters(
  counters: readonly ThreadCounters[],
  later: ReadonlyMap<number, Pick<ThreadCounters, 'links' | 'held'>>,
  facts: {
    readonly lostThreads: number
    readonly silent: readonly number[]
    readonly slotOf: (thread: number) => number
  },
): NodeAudit {
  const { slotOf, lostThreads, silent } = facts
  const differences = counters.flatMap(({ thread, audit }) =>
    audit.differences.map((difference) => `thread ${slotOf(thread)}: ${difference}`),
  )
  let onTheWay = 0
  for (const { thread } of counters) {
    const sent = later.get(thread)
    onTheWay += sent?.held ?? 0
    for (const link of sent?.links ?? []) {
      const read = counters
        .find((other) => other.thread === link.thread)
        ?.links.find((back) => back.thread === thread)
      if (read === undefined) continue
      const between = link.sent - read.read
      onTheWay += Math.max(0, between)
      if (between < 0)
        differences.push(
          `threads ${slotOf(thread)} and ${slotOf(link.thread)}: ${link.sent} messages sent, ${read.read} read`,
        )
    }
  }
  return {
    ...sumsOf(counters.map(({ audit }) => audit)),
    onTheWay,
    threads: counters.length,
    lostThreads,
    silent,
    isBalanced: differences.length === 0,
    differences,
  }
}

export function sumsOf(audits: readonly Audit[]): Omit<Audit, 'isBalanced' | 'differences'> {
  const sum = (of: (audit: Audit) => number): number => audits.reduce((total, audit) => total + of(audit), 0)
  return {
    accepted: sum(({ accepted }) => accepted),
    handled: sum(({ handled }) => handled),
    waiting: sum(({ waiting }) => waiting),
    stashed: sum(({ stashed }) => stashed),
    inHand: sum(({ inHand }) => inHand),
    dead: sum(({ dead }) => dead),
    refused: sum(({ refused }) => refused),
    actors: sum(({ actors }) => actors),
    deadLetters: sumCounts(audits.map(({ deadLetters }) => deadLetters)),
  }
}

/** Adds up counts by name. */
export function sumCounts(counts: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  const sums: Record<string, number> = {}
  for (const one of counts)
    for (const [name, count] of Object.entries(one)) sums[name] = (sums[name] ?? 0) + count
  return sums
}
