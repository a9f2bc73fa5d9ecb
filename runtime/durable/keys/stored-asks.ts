// Stores the keys of one message's asks as the payloads of timers, which delete them when they fire.
import { warnOnce } from '../../diagnostics/warn-once.ts'
import { digestOf } from './digest.ts'
import { expiryTimer, expiryTimerAt } from './key-expiry.ts'
import type { Cell } from '../../cell.ts'
import type { DurableTimer } from '../delivery-state.ts'
import type { DurableContext } from '../durable-context.ts'

/** An entity with more timers stores no further keys in them. */
const timersMost = 10_000
/** Each new key rewrites its timer, so a handler with many asks uses several timers. */
const keysPerTimer = 64

interface Page {
  readonly keys: Map<string, string>
  /** Undefined until it is first written. */
  dueMs: number | undefined
  isChanged: boolean
}

export class StoredAsks {
  readonly #cell: Cell
  readonly #durable: DurableContext | undefined
  readonly #firstKey: string
  readonly #keepMs: number
  readonly #pages: Page[] = []

  constructor(cell: Cell, receiptId: string, keepMs: number) {
    this.#cell = cell
    this.#durable = cell.extras.durable
    this.#firstKey = `${expiryTimer} ${digestOf(receiptId)}`
    this.#keepMs = keepMs
    for (;;) {
      const timer = this.#durable?.deliveryState.timers.get(this.#keyOf(this.#pages.length))
      if (timer === undefined) break
      this.#pages.push({ keys: new Map(timer.payload as Page['keys']), dueMs: timer.dueMs, isChanged: false })
    }
  }

  all(): Map<string, string> {
    return new Map(this.#pages.flatMap(({ keys }) => [...keys]))
  }

  add(place: string, key: string): void {
    let page = this.#pages.at(-1)
    if (page === undefined || page.keys.size >= keysPerTimer)
      this.#pages.push((page = { keys: new Map(), dueMs: undefined, isChanged: true }))
    page.keys.set(place, key)
    page.isChanged = true
  }

  /** Writes a record of its own while the message is open. */
  append(): void {
    const timers = this.#takeChanges()
    if (timers.length > 0) this.#durable?.atomic?.appendAside(timers)
  }

  stage(): void {
    const timers = this.#takeChanges()
    if (timers.length > 0 && this.#durable !== undefined)
      (this.#durable.stage().timers ??= []).push(...timers)
  }

  stageRemoval(): void {
    for (const [number, { dueMs }] of this.#pages.entries())
      if (dueMs !== undefined && this.#durable !== undefined)
        (this.#durable.stage().timers ??= []).push({ key: this.#keyOf(number) })
  }

  /** Includes the pages that are half expired, so that they last for as long as the message is retried. */
  #takeChanges(): DurableTimer[] {
    if (
      this.#pages[0]?.dueMs === undefined &&
      (this.#durable?.deliveryState.timers.size ?? 0) >= timersMost
    ) {
      warnOnce(
        this.#cell,
        `Over ${timersMost} failed messages have stored their asks, so further ones do not. Their retries must ask the same.`,
      )
      return []
    }
    const dueMs = this.#cell.host.clock.wall() + this.#keepMs
    return this.#pages.flatMap((page, number) => {
      if (!page.isChanged && (page.dueMs ?? 0) > dueMs - this.#keepMs / 2) return []
      Object.assign(page, { dueMs, isChanged: false })
      return { ...expiryTimerAt(dueMs), key: this.#keyOf(number), payload: new Map(page.keys) }
    })
  }

  #keyOf(page: number): string {
    return page === 0 ? this.#firstKey : `${this.#firstKey} ${page}`
  }
}
