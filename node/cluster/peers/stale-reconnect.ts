// Reconnects to unresponsive peers without waiting for the current stream to time out.
import { nextTickMs } from '../../../runtime/time/next-tick.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Reconnector } from '../../../transports/session/reconnector.ts'

/** Poll interval. */
export const silentEveryMs = 500

export interface StaleReconnectDeps {
  readonly clock: Clock
  /** Connections that have a stream but receive nothing. */
  silent(): Iterable<Reconnector>
}

/**
 * TCP retransmission backs off exponentially, so after a partition heals an old connection can stay silent for as
 * long as the partition lasted. A new connection works immediately or takes another route.
 */
export class StaleReconnect {
  readonly #deps: StaleReconnectDeps
  #alarm: Alarm | undefined = undefined

  constructor(deps: StaleReconnectDeps) {
    this.#deps = deps
  }

  start(): void {
    const { clock, silent } = this.#deps
    // Does nothing if a redial is already in progress.
    for (const line of silent()) line.renew({ isForSilence: true })
    this.#alarm = clock.alarm(nextTickMs(clock.now(), silentEveryMs), () => this.start())
  }

  close(): void {
    this.#alarm?.cancel()
  }
}
