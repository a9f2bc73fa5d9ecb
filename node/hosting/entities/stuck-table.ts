// Lists the stuck work of a node's actors, and asks them to retry it at a pace that leaves room for healthy work.
import { outsideOfActors } from '../../../runtime/cell/context.ts'
import { stuckRetryMsBounds } from '../../../runtime/contracts/stuck.ts'
import { stuckName } from '../../../runtime/protocol/system-messages.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { StuckItem, StuckReport, StuckRequest } from '../../../runtime/contracts/stuck.ts'

/** Stuck items that a node lists. Further ones stay stored and are retried, and are listed when there is room. */
export const stuckListedMax = 200_000
/** Retries in each tick. Every item that has finished since the last tick adds two, since the bug may be fixed. */
const retriesPerTick = { base: 50, most: 1_000 }
/** A holder that has not reported this long after its retry has moved, stopped or been erased. */
const silenceMs = 30_000
const warningIntervalMs = 60_000

export interface ListedItem extends StuckItem {
  /** When this node learned of it, as Unix time. */
  readonly sinceMs: number
}

interface Holder {
  readonly items: readonly ListedItem[]
  readonly wakeMs: number
  /** `waiting` for its next retry, or `expected` to report, until `untilMs` on the monotonic clock. */
  phase: 'waiting' | 'expected'
  untilMs: number
}

export class StuckTable {
  /** The number of listed items. */
  count = 0
  /** Set in a cluster. Another node reports the work of an actor that has moved to it. */
  isElsewhere: (path: string) => boolean = () => false
  readonly #host: Host
  /** The holder that has reported last goes last, so that all get their turn. */
  readonly #holders = new Map<string, Holder>()
  #finished = 0
  #warnedMs: number | undefined = undefined
  #alarm: Alarm | 'closed' | undefined = undefined

  constructor(host: Host) {
    this.#host = host
  }

  *entries(): Generator<[path: string, item: ListedItem]> {
    for (const [path, { items }] of this.#holders) for (const item of items) yield [path, item]
  }

  itemsOf(path: string): readonly ListedItem[] {
    return this.#holders.get(path)?.items ?? []
  }

  /** Whether all of an entity's due work is stuck, so that only this table should activate it. */
  isResting(path: string): boolean {
    const holder = this.#holders.get(path)
    return holder?.phase === 'waiting' && holder.wakeMs > this.#host.clock.wall()
  }

  report(path: string, { items: reported, wakeMs }: StuckReport): void {
    const { clock } = this.#host
    const before = this.#holders.get(path)
    const since = new Map(before?.items.map((item) => [identityOf(item), item.sinceMs]))
    const added = reported.find((item) => !since.has(identityOf(item)))
    if (added !== undefined) this.#warn(path, added)
    this.#finished += Math.max(0, since.size - reported.length)
    this.remove(path)
    if (reported.length === 0 || this.count >= stuckListedMax) return
    const items = reported.map((item) => ({ ...item, sinceMs: since.get(identityOf(item)) ?? clock.wall() }))
    const delays = items.filter(isRetriedByNode).map((item) => retryDelayMs(item, clock.wall()))
    const phase = delays.length === 0 ? 'expected' : 'waiting'
    let untilMs = clock.now() + Math.min(stuckRetryMsBounds.max, ...delays)
    // A holder that reports often, because its other work changes, must not postpone its retry.
    if (before?.phase === 'waiting' && phase === 'waiting') untilMs = Math.min(untilMs, before.untilMs)
    this.#holders.set(path, { items, wakeMs, phase, untilMs })
    this.count += items.length
    this.#schedule()
  }

  /** Postpones the removal of a holder that does not report by itself. */
  keep(path: string): void {
    const holder = this.#holders.get(path)
    if (holder?.phase === 'expected') holder.untilMs = this.#host.clock.now() + stuckRetryMsBounds.max
  }

  remove(path: string): void {
    this.count -= this.itemsOf(path).length
    this.#holders.delete(path)
  }

  erase(isErased: (path: string) => boolean): void {
    for (const path of this.#holders.keys()) if (isErased(path)) this.remove(path)
  }

  close(): void {
    if (typeof this.#alarm === 'object') this.#alarm.cancel()
    this.#alarm = 'closed'
  }

  #schedule(): void {
    const { clock } = this.#host
    if (this.#holders.size > 0)
      this.#alarm ??= clock.alarm(
        clock.now() + stuckRetryMsBounds.min,
        outsideOfActors(() => this.#tick()),
      )
  }

  #tick(): void {
    const host = this.#host
    const [nowMs, wallMs] = [host.clock.now(), host.clock.wall()]
    const retry: StuckRequest = { action: 'retry', isForced: false }
    let budget = Math.min(retriesPerTick.most, retriesPerTick.base + 2 * this.#finished)
    this.#finished = 0
    this.#alarm = undefined
    for (const [path, holder] of this.#holders) {
      const isDue = holder.untilMs <= nowMs
      // A wake time of 0 is that of an active sender.
      const hasOtherTimer = holder.wakeMs > 0 && holder.wakeMs <= wallMs
      if (this.isElsewhere(path)) this.remove(path)
      else if (holder.phase === 'expected') {
        if (isDue) this.remove(path)
      } else if (hasOtherTimer || (isDue && budget > 0)) {
        budget -= holder.items.length
        holder.phase = 'expected'
        holder.untilMs = nowMs + silenceMs
        refAt(host, path).tellFrom(undefined, stuckName, retry)
      }
    }
    this.#schedule()
  }

  #warn(path: string, { kind, name, fault, needsDecision }: StuckItem): void {
    const { clock, events } = this.#host
    if (this.count > 0 && clock.now() < (this.#warnedMs ?? 0) + warningIntervalMs) return
    this.#warnedMs = clock.now()
    const line = fault.line === undefined ? '' : ` (${fault.line})`
    const remedy = needsDecision === true ? 'waits for an operator' : 'continues after a fix or a rollback'
    const message = `The ${kind} "${name}" is stuck, and ${remedy}; see "troupe stuck ls". ${fault.message}${line}`
    events.log('warn', { path }, message)
  }
}

export function identityOf({ kind, key, number }: StuckItem): string {
  return `${kind} ${number} ${key}`
}

export function isRetriedByNode({ kind }: StuckItem): boolean {
  return kind === 'message' || kind === 'timer'
}

/** Waiting for as long as the item has been stuck doubles the delay each time. */
function retryDelayMs({ sinceMs, periodMs = Infinity }: ListedItem, wallMs: number): number {
  return Math.max(0, Math.min(wallMs - sinceMs, periodMs - stuckRetryMsBounds.min))
}
