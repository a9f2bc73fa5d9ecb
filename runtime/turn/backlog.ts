// Measures the pace of one queue, and chooses which of its asks to refuse or to serve first. `load-shedder.ts` has the rules.
import { Fault } from '../faults/fault.ts'
import type { Cell } from '../cell/cell.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** Asks that have waited less are not looked at. It is also the least time between two reviews of a queue. */
export const reviewMs = 100
/** The share of its timeout that an ask must have waited before its queue can count as overloaded. */
const lateShare = 0.8
/** The most of its timeout that a heavy caller's ask must have left, so that a batch with a long timeout still fits. */
const headroomMsMost = 4_000
const overloadLastsMs = 2_000
/** A queue with this wait is searched for light callers. A transaction may have to pass it once for each entity. */
const longWaitMs = 500
const asksPerReview = 1_000
const samplesKept = 32
const namesKept = 64
const retryAfterMs = 250

export interface Waiting {
  readonly envelope: Envelope
  readonly sinceMs: number
  readonly dueMs: number
  readonly kind: string
  readonly isLock: boolean
  /** Undefined if it is never refused, and null if a workflow has sent it, or an actor on nobody's behalf. */
  readonly caller: string | null | undefined
}

export class Backlog {
  /** By kind of message, the latest times from taking one to taking the next. */
  readonly #samples = new Map<string, number[]>()
  #last: { readonly kind: string; readonly atMs: number } | undefined = undefined
  #refused: { readonly caller: Waiting['caller']; readonly atMs: number }[] = []
  #reviewedMs = -Infinity
  #reviewedCount = 0
  #overloadedUntilMs = -Infinity
  #favouredMs = -Infinity
  #takenSinceFavoured = 0

  /** How many asks of light callers may go first now. The others keep at least half of the turns. */
  turnsToGive({ sinceMs }: Waiting, nowMs: number): number {
    if (nowMs - sinceMs < longWaitMs) return 0
    const turns = Math.floor(++this.#takenSinceFavoured / 2)
    if (turns === 0 || nowMs - this.#favouredMs < longWaitMs) return 0
    this.#favouredMs = nowMs
    this.#takenSinceFavoured = 0
    return turns
  }

  interrupt(): void {
    this.#last = undefined
  }

  needsReview({ kind, sinceMs, dueMs }: Waiting, nowMs: number): boolean {
    const last = this.#last
    if (last !== undefined && sinceMs <= last.atMs) {
      if (this.#samples.size > namesKept) this.#samples.clear()
      const samples = this.#samples.get(last.kind) ?? []
      if (samples.push(nowMs - last.atMs) > samplesKept) samples.shift()
      this.#samples.set(last.kind, samples)
    }
    // An expired ask takes no time.
    this.#last = nowMs < dueMs ? { kind, atMs: nowMs } : undefined
    const isLate = nowMs - sinceMs >= lateShare * (dueMs - sinceMs)
    if (nowMs < this.#overloadedUntilMs) return nowMs - this.#reviewedMs >= reviewMs
    // A review reads the whole queue, so a long one that was found in order is reviewed less often.
    const pauseMs = Math.min(
      (reviewMs * this.#reviewedCount) / asksPerReview,
      ((1 - lateShare) / 4) * (dueMs - sinceMs),
    )
    return isLate && nowMs - this.#reviewedMs >= Math.max(reviewMs, pauseMs)
  }

  /** Whether the measured pace would reach one of these asks too late, in a queue in its order of service. */
  isAnyExpiring(asks: readonly Waiting[], queue: Iterable<Waiting>, nowMs: number): boolean {
    const paces = this.#paces()
    const unreached = new Set(asks)
    const firstDueMs = (): number =>
      unreached.values().reduce((ms, { dueMs }) => Math.min(ms, dueMs), Infinity)
    let dueMs = firstDueMs()
    let answeredMs = nowMs + (paces.get(this.#last?.kind ?? '') ?? 0)
    for (const waiting of queue) {
      if (unreached.size === 0) break
      answeredMs += paces.get(waiting.kind) ?? 0
      if (answeredMs >= dueMs) return true
      if (unreached.delete(waiting) && waiting.dueMs === dueMs) dueMs = firstDueMs()
    }
    return false
  }

  #paces(): Map<string, number> {
    return new Map(Array.from(this.#samples, ([kind, samples]) => [kind, usualOf(samples)]))
  }

  /** The asks to refuse, of a queue in its order of service. */
  excess(queue: readonly Waiting[], nowMs: number): Envelope[] {
    this.#reviewedMs = nowMs
    this.#reviewedCount = queue.length
    const paces = this.#paces()
    const runningMs = paces.get(this.#last?.kind ?? '') ?? 0
    const select = (isExcess: (waiting: Waiting, answeredInMs: number) => boolean): Waiting[] => {
      let aheadMs = runningMs
      return queue.flatMap((waiting) => {
        const answeredInMs = aheadMs + (paces.get(waiting.kind) ?? 0)
        if (waiting.caller !== undefined && isExcess(waiting, answeredInMs)) return waiting
        aheadMs = answeredInMs
        return []
      })
    }
    const late = select(({ dueMs }, inMs) => nowMs + inMs > dueMs)
    if (nowMs >= this.#overloadedUntilMs && !isStillGrowing(queue, late, nowMs)) return []
    this.#refused = this.#refused.filter(({ atMs }) => nowMs - atMs < overloadLastsMs)
    // A burst that fits its timeouts is not to blame for another caller's short ones.
    const heavy = heavyCallers([...queue, ...this.#refused]).intersection(
      new Set([...late, ...this.#refused].map(({ caller }) => caller)),
    )
    const excess = select(({ caller, sinceMs, dueMs }, inMs) => {
      const timeoutMs = dueMs - sinceMs
      // A light caller first gets its chance to go ahead.
      if (!heavy.has(caller))
        return nowMs + inMs > dueMs && (caller === null || nowMs - sinceMs > timeoutMs / 2)
      const allowedMs = Math.max(2 * runningMs, (1 - lateShare) * timeoutMs, timeoutMs - headroomMsMost)
      return inMs > allowedMs || nowMs + inMs + runningMs > dueMs
    })
    if (excess.length > 0) this.#overloadedUntilMs = nowMs + overloadLastsMs + runningMs
    for (const { caller } of excess) this.#refused.push({ caller, atMs: nowMs })
    return excess.map(({ envelope }) => envelope)
  }
}

/** A burst that has ended is left alone, because its remaining asks may be quicker than its first. */
function isStillGrowing(queue: readonly Waiting[], late: readonly Waiting[], nowMs: number): boolean {
  const heavy = heavyCallers(queue)
  return late.some(
    (ask) => (ask.caller === null || heavy.has(ask.caller)) && nowMs - ask.sinceMs < timeoutOf(ask) / 2,
  )
}

/** The mean without the longest, which may have been a pause of the thread or a failover. */
function usualOf(samples: readonly number[]): number {
  return samples.length < 3
    ? 0
    : (samples.reduce((sum, one) => sum + one) - Math.max(...samples)) / (samples.length - 1)
}

/** Those with at least a quarter as many waiting and refused asks as the heaviest. */
function heavyCallers(asks: readonly Pick<Waiting, 'caller'>[]): Set<Waiting['caller']> {
  const byCaller = Map.groupBy(
    asks.filter(({ caller }) => typeof caller === 'string'),
    ({ caller }) => caller,
  )
  const most = byCaller.values().reduce((count, { length }) => Math.max(count, length), 0)
  return new Set(
    byCaller.entries().flatMap(([caller, { length }]) => (isHeavy(length, most) ? [caller] : [])),
  )
}

/** @param most the asks of the heaviest caller */
export function isHeavy(asks: number, most: number): boolean {
  return 4 * asks >= most
}

/** Asks without a caller are the program's own, which may have sent the others too. */
export function ofLightCallers(asks: readonly Waiting[]): Waiting[] {
  const heavy = heavyCallers(asks)
  return asks.filter(({ caller }) => typeof caller === 'string' && caller !== '' && !heavy.has(caller))
}

/** To a tenth of a second, because equal timeouts differ slightly after crossing a thread. */
export function timeoutOf({ sinceMs, dueMs }: Waiting): number {
  return Math.round((dueMs - sinceMs) / 100) * 100
}

export function overloadFault(cell: Cell, overloaded: string): Fault {
  return new Fault(
    'mailbox-full',
    `Cannot ask "${cell.path}": ${overloaded} is overloaded, so it has not handled this message`,
    {
      hint: 'Retry later, or pass retry: true. If it lasts, shorten the handlers or spread the work over more entities.',
      details: { isOverload: true, retryAfterMs: retryAfterMs + cell.host.random.integer(retryAfterMs) },
    },
  )
}
