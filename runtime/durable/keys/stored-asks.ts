// Stores the keys of one message's asks as the payloads of timers, which delete them when they fire.
import { warnOnce } from '../../cell/diagnostics/warn-once.ts'
import { digestOf } from './digest.ts'
import { expiryTimer, expiryTimerAt } from './key-expiry.ts'
import type { Cell } from '../../cell/cell.ts'
import type { FaultRecord } from '../../faults/fault.ts'
import type { DurableTimer } from '../delivery-state.ts'
import type { DurableContext } from '../durable-context.ts'

/** An entity with more timers stores no further keys in them. */
const timersMost = 10_000
/** Each new key rewrites its timer, so a handler with many asks uses several timers. */
const keysPerTimer = 64
const markPrefix = 'passed '

/** `PATH MESSAGE OCCURRENCE` */
export type Place = string

export function askAt(place: Place): { readonly path: string; readonly name: string } {
  const pathEnd = place.indexOf(' ')
  return { path: place.slice(0, pathEnd), name: place.slice(pathEnd + 1, place.lastIndexOf(' ')) }
}

export interface Refusal {
  /** The key of the payload that was refused. */
  readonly own: string
  readonly fault: FaultRecord
}

/** An ask without effect, after which or instead of which the handler has made another. */
type PassedOver = Partial<Refusal>

interface Page {
  /** The key at each place, and under `passed KEY` whether that ask is passed over. */
  readonly keys: Map<string, string | PassedOver | undefined>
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
  /** By key, the page that says whether its ask is passed over. */
  readonly #markPages = new Map<string, Page>()

  constructor(cell: Cell, receiptId: string, keepMs: number) {
    this.#cell = cell
    this.#durable = cell.extras.durable
    this.#firstKey = `${expiryTimer} ${digestOf(receiptId)}`
    this.#keepMs = keepMs
    for (;;) {
      const timer = this.#durable?.deliveryState.internal.get(this.#keyOf(this.#pages.length))
      if (timer === undefined) break
      const page = { keys: new Map(timer.payload as Page['keys']), dueMs: timer.dueMs, isChanged: false }
      this.#pages.push(page)
      for (const [name, value] of page.keys)
        if (typeof value !== 'string') this.#markPages.set(name.slice(markPrefix.length), page)
    }
  }

  keys(): Map<Place, string> {
    const entries = this.#pages.flatMap(({ keys }) => [...keys])
    return new Map(entries.filter((entry): entry is [Place, string] => typeof entry[1] === 'string'))
  }

  add(place: Place, key: string): void {
    this.#append(place, key)
  }

  passedOver(key: string): PassedOver | undefined {
    return this.#markPages.get(key)?.keys.get(markPrefix + key) as PassedOver | undefined
  }

  passOver(key: string, mark: PassedOver | undefined): void {
    const page = this.#markPages.get(key)
    if (page === undefined) return void this.#markPages.set(key, this.#append(markPrefix + key, mark))
    page.keys.set(markPrefix + key, mark)
    page.isChanged = true
  }

  /** The ask is on the handler's path again. */
  restore(key: string): void {
    if (this.passedOver(key) !== undefined) this.passOver(key, undefined)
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

  #append(name: string, value: string | PassedOver | undefined): Page {
    let page = this.#pages.at(-1)
    if (page === undefined || page.keys.size >= keysPerTimer)
      this.#pages.push((page = { keys: new Map(), dueMs: undefined, isChanged: true }))
    page.keys.set(name, value)
    page.isChanged = true
    return page
  }

  /** Includes the pages that are half expired, so that they last for as long as the message is retried. */
  #takeChanges(): DurableTimer[] {
    if (this.#pages[0]?.dueMs === undefined && (this.#durable?.deliveryState.timerCount ?? 0) >= timersMost) {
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
