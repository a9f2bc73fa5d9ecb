// Periodically tries to upgrade relayed connections to direct ones, dialling from both sides.
import { redialMs } from '../../../transports/session/backoff.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Reconnector } from '../../../transports/session/reconnector.ts'
import type { PeerStream, Transport } from '../../../runtime/contracts/transport.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

/** Backoff bounds between upgrade attempts. */
export const directTryMsBounds = { min: 1_000, max: 300_000 } as const
/** Timeout for the peer's connect-back attempt. */
export const directAskMsMax = 15_000

export interface RelayUpgradeDeps {
  readonly clock: Clock
  readonly random: Random
  readonly transport: Pick<Transport, 'connectBack'>
}

interface UpgradeState {
  failures: number
  alarm: Alarm | undefined
  asked: AbortController | undefined
}

export class RelayUpgrade {
  readonly #deps: RelayUpgradeDeps
  readonly #upgrades = new Map<Reconnector, UpgradeState>()

  constructor(deps: RelayUpgradeDeps) {
    this.#deps = deps
  }

  /** Schedules upgrade attempts if the new stream is relayed. */
  attached(line: Reconnector, { way }: Pick<PeerStream, 'way'>): void {
    if (way !== 'relayed') this.forget(line)
    else if (!this.#upgrades.has(line)) this.#wait(line, { failures: 0, alarm: undefined, asked: undefined })
  }

  /** Cancels upgrade attempts. A reconnect tries a direct dial first anyway. */
  forget(line: Reconnector): void {
    const upgrade = this.#upgrades.get(line)
    this.#upgrades.delete(line)
    upgrade?.alarm?.cancel()
    upgrade?.asked?.abort()
  }

  close(): void {
    for (const line of this.#upgrades.keys()) this.forget(line)
  }

  #wait(line: Reconnector, upgrade: UpgradeState): void {
    const { clock, random } = this.#deps
    this.#upgrades.set(line, upgrade)
    const waitMs = redialMs(upgrade.failures, random, directTryMsBounds)
    upgrade.failures++
    upgrade.alarm = clock.alarm(clock.now() + waitMs, () => void this.#try(line, upgrade))
  }

  /** Dials in both directions, since neither side knows which is reachable. The session keeps one of the streams. */
  async #try(line: Reconnector, upgrade: UpgradeState): Promise<void> {
    const { stream } = line.session
    if (stream?.way !== 'relayed') return this.forget(line)
    line.renew({ isDirectOnly: true })
    await this.#requestConnectBack(stream, upgrade)
    if (this.#upgrades.get(line) === upgrade) this.#wait(line, upgrade)
  }

  async #requestConnectBack(stream: PeerStream, upgrade: UpgradeState): Promise<void> {
    const { clock, transport } = this.#deps
    const controller = new AbortController()
    upgrade.asked = controller
    const late = clock.alarm(clock.now() + directAskMsMax, () => controller.abort())
    try {
      await transport.connectBack?.(stream, controller.signal)
    } finally {
      late.cancel()
      upgrade.asked = undefined
    }
  }
}
