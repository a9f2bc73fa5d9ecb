// Drives payments between ledgers and logs the acknowledged ones.
import { logEvent } from './member-log.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Node } from '../../../node/node.ts'

/** Allows time for disk recovery or mirror replacement. */
const payMsMax = 10_000

export class PaymentWorkload {
  readonly #node: Node
  readonly #clock: Clock
  readonly #open = new Set<Promise<void>>()
  #alarm: Alarm | undefined = undefined
  #count = 0

  constructor(node: Node, clock: Clock) {
    this.#node = node
    this.#clock = clock
  }

  start(ledgers: readonly string[], everyMs: number): void {
    this.#alarm?.cancel()
    const turn = (): void => {
      this.#pay(ledgers)
      this.#alarm = this.#clock.alarm(this.#clock.now() + everyMs, turn)
    }
    if (ledgers.length > 0) turn()
  }

  /** Waits for pending payments. */
  async stop(): Promise<void> {
    this.#alarm?.cancel()
    await Promise.all(this.#open)
  }

  /** Cycles through all pairs, including self-payments. */
  #pay(ledgers: readonly string[]): void {
    const count = this.#count++
    const by = ledgers[count % ledgers.length] ?? ''
    const payer = findLedger(this.#node, by)
    const to = findLedger(this.#node, ledgers[Math.floor(count / ledgers.length) % ledgers.length] ?? '')
    const id = `${this.#node.name}-${process.pid} ${count}`
    const sinceMs = this.#clock.now()
    const ended = (isOk: boolean): void =>
      logEvent({
        type: 'request',
        from: this.#node.name,
        isOk,
        tookMs: Math.round(this.#clock.now() - sinceMs),
      })
    const paid = payer.ask('pay', { id, to }, { timeoutMs: payMsMax }).then(
      () => {
        logEvent({ type: 'acknowledged', id, by })
        ended(true)
      },
      // The outcome is unknown.
      () => ended(false),
    )
    this.#open.add(paid)
    void paid.finally(() => this.#open.delete(paid))
  }
}

/** Works for roots and for entities, active or not. */
export function findLedger({ runtime }: Node, path: string): LocalRef {
  return refAt(runtime.host, path)
}
