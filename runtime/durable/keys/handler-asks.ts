// Gives the asks of a handler that may run again their idempotency keys.
//
// A key is derived from the ask's receiver, message and payload, so a repeated ask is recognized in any order. A payload
// with the time in it, though, would take effect at every retry of stuck work. So the keys of an attempt that meets a bug
// are stored, and a later attempt uses the earlier key for a changed payload. If the earlier ask had an effect, its
// receiver then refuses the changed one.
import { formatLevels } from '../../format-level.ts'
import { digestOf, payloadDigest } from './digest.ts'
import { expiryTimer, expiryTimerAt } from './key-expiry.ts'
import { keepKeysMs } from './key-lookup.ts'
import type { Cell } from '../../cell.ts'
import type { DurableContext } from '../durable-context.ts'

/** An entity with more timers stores no further keys in them. */
const timersMost = 2_000

/** By receiver, message and occurrence. */
type AskKeys = ReadonlyMap<string, string>

export class HandlerAsks {
  readonly #cell: Cell
  readonly #receiptId: string
  readonly #earlier: AskKeys
  readonly #keys = new Map<string, string>()
  readonly #counts = new Map<string, number>()

  constructor(cell: Cell, receiptId: string) {
    this.#cell = cell
    this.#receiptId = receiptId
    this.#earlier =
      (cell.extras.durable?.deliveryState.timers.get(this.#timerKey)?.payload as AskKeys | undefined) ??
      new Map()
  }

  keyFor(ask: readonly [path: string, name: string, payload: unknown]): string {
    const place = this.#numbered(`${ask[0]} ${ask[1]}`)
    const own = digestOf(`${this.#cell.path} ${this.#receiptId} ${this.#numbered(payloadDigest(ask))}`)
    const key = this.#earlier.values().some((known) => known === own)
      ? own
      : (this.#earlier.get(place) ?? own)
    this.#keys.set(place, key)
    return key
  }

  /** Call after the message has been undone. The keys are the payload of a timer, which deletes them when it fires. */
  async store(durable: DurableContext): Promise<void> {
    const { host } = this.#cell
    if (
      host.formatLevel() < formatLevels.briefKeys ||
      (this.#earlier.size === 0 && durable.deliveryState.timers.size >= timersMost)
    )
      return
    const timer = expiryTimerAt(host.clock.wall() + keepKeysMs(this.#cell))
    ;(durable.stage().timers ??= []).push({
      ...timer,
      key: this.#timerKey,
      payload: new Map([...this.#keys, ...this.#earlier]),
    })
    await durable.settle(false)
  }

  get #timerKey(): string {
    return `${expiryTimer} ${digestOf(this.#receiptId)}`
  }

  #numbered(text: string): string {
    const count = (this.#counts.get(text) ?? 0) + 1
    this.#counts.set(text, count)
    return `${text} ${count}`
  }
}
