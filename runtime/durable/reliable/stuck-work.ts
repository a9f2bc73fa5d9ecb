// Tracks which of an actor's stored messages and timers have met a bug.
//
// Nothing is stored for this: the work simply stays in the delivery state. The actor reports its stuck items to the
// node, which lists them and asks for their retries, so an entity with only stuck work can passivate. If either side
// forgets an item, the work is tried again, fails again, and is reported again.
import { outOfContext } from '../../cell/context.ts'
import { thrownLine } from '../../faults/stack-head.ts'
import { Fault } from '../../faults/fault.ts'
import type { Cell } from '../../cell/cell.ts'
import type { StuckFault, StuckItem, StuckReport, StuckRequest } from '../../contracts/stuck.ts'
import type { Origin, Postponed } from '../../protocol/envelope.ts'
import type { DurableContext, StuckItems } from '../durable-context.ts'

const faultCharacters = 500

export function stuckFaultOf(fault: Fault): StuckFault {
  const reported = fault.details?.['line']
  const line = typeof reported === 'string' ? reported : thrownLine(fault.cause ?? fault)
  return { code: fault.code, message: fault.message.slice(0, faultCharacters).toWellFormed(), line }
}

export class StuckWork implements StuckItems {
  readonly #cell: Cell
  readonly #durable: DurableContext
  readonly #items = new Map<string, StuckItem>()
  #reportedWakeMs: number | undefined = undefined
  #isReportDue = false

  constructor(cell: Cell, durable: DurableContext) {
    this.#cell = cell
    this.#durable = durable
  }

  /** When the actor must be active for work that is not stuck. */
  get wakeMs(): number {
    const { unacked, timers } = this.#durable.deliveryState
    if (unacked.keys().some((to) => !this.has('message', to))) return 0
    let wakeMs = Infinity
    for (const { key, dueMs } of timers.values())
      if (!this.has('timer', key)) wakeMs = Math.min(wakeMs, dueMs)
    return wakeMs
  }

  has(kind: StuckItem['kind'], key: string): boolean {
    const item = this.#items.size === 0 ? undefined : this.#items.get(`${kind} ${key}`)
    return item !== undefined && this.#isPending(item)
  }

  add(item: StuckItem): void {
    this.#items.set(`${item.kind} ${item.key}`, item)
    this.#reportSoon()
  }

  remove(kind: StuckItem['kind'], key: string): void {
    this.#items.delete(`${kind} ${key}`)
    this.#reportSoon()
  }

  /** The delivery state has changed. */
  changed(): void {
    if (this.#items.size === 0) return
    if (this.wakeMs !== this.#reportedWakeMs || this.#items.values().some((item) => !this.#isPending(item)))
      this.#reportSoon()
  }

  /** Takes over the messages and timers that an earlier activation has reported, so that their end is reported too. */
  async adopt(): Promise<void> {
    const listed = ((await this.#callNode()) ?? []) as readonly StuckItem[]
    for (const item of listed)
      if ((item.kind === 'message' || item.kind === 'timer') && !this.has(item.kind, item.key)) this.add(item)
  }

  take(request: StuckRequest, origin: Origin | undefined): Postponed | 'taken' {
    if (request.action === 'discard') return this.#discard(request.item, origin)
    for (const item of this.#items.values().filter((one) => this.#isPending(one))) {
      if (item.kind === 'message') this.#durable.outbox.retry(item.key, request.isForced)
      else if (item.kind === 'timer') this.#durable.reminders.retryStuck(item.key, request.isForced)
    }
    if (this.#items.size > 0) this.#reportSoon()
    origin?.settle(true)
    return 'taken'
  }

  /** Replies whether the item was still pending. Its number keeps a late request from discarding the next one. */
  async #discard(item: Pick<StuckItem, 'kind' | 'key' | 'number'>, origin: Origin | undefined): Postponed {
    const durable = this.#durable
    try {
      await durable.settle(false)
      const isPending = this.#cell.extras.durable === durable && this.#isPending(item)
      if (isPending && item.kind === 'message') durable.outbox.discard(item.key)
      else if (isPending && item.kind === 'timer') durable.reminders.discard(item.key)
      await durable.settle(false)
      return () => (origin?.settle(isPending), 'taken')
    } catch (error) {
      const fault = Fault.wrap(error, 'journal-failed', `Cannot discard work of "${this.#cell.path}"`)
      return () => (origin?.refuse(fault), 'taken')
    }
  }

  #isPending({ kind, key, number }: Pick<StuckItem, 'kind' | 'key' | 'number'>): boolean {
    if (kind === 'message') return this.#durable.outbox.firstPending(key) === number
    return kind !== 'timer' || this.#durable.deliveryState.timerAt(key)?.dueMs === number
  }

  #reportSoon(): void {
    if (this.#isReportDue) return
    this.#isReportDue = true
    this.#cell.host.clock.later(() => {
      this.#isReportDue = false
      const { durable = this.#durable } = this.#cell.extras
      if (durable !== this.#durable) return
      for (const [id, item] of this.#items) if (!this.#isPending(item)) this.#items.delete(id)
      this.#reportedWakeMs = this.wakeMs
      void this.#callNode({ items: [...this.#items.values()], wakeMs: this.#reportedWakeMs })
    })
  }

  #callNode(report?: StuckReport): Promise<unknown> | undefined {
    const { host, path } = this.#cell
    return outOfContext(() =>
      host.services?.call({ type: 'stuck', path, ...(report && { report }) }).catch(() => undefined),
    )
  }
}
