// Sends alerts once each, and backs off from a target that fails.
import { Fault } from 'troupe'
import { sendAlert } from '../../shared/alerts/send.ts'
import { errorText } from '../../shared/values.ts'
import type { Alert } from '../../shared/alerts/send.ts'
import type { AlertTarget } from '../../shared/alerts/targets.ts'
import type { Service } from '../service.ts'

const backoffCeilingMs = 60_000
/** Alertmanager forgets its alerts when it restarts, so firing ones are sent again. */
export const alertmanagerRefreshMs = 60_000

export class AlertSender {
  readonly #service: Service
  readonly #backoff = new Map<AlertTarget, { readonly delayMs: number; readonly untilMs: number }>()

  constructor(service: Service) {
    this.#service = service
  }

  /** Returns whether the target has accepted the alert. If not, the caller tries again later. */
  async send(target: AlertTarget, alert: Alert): Promise<boolean> {
    const { delayMs = this.#service.config.intervalMs, untilMs = 0 } = this.#backoff.get(target) ?? {}
    if (this.#service.app.clock.now() < untilMs) return false
    try {
      await sendAlert(target, alert, { attemptsMax: 1, signal: this.#service.app.signal })
      this.#backoff.delete(target)
      return true
    } catch (error) {
      this.#service.warn('An alert will be retried', errorText(error))
      const retryAfterMs = Fault.is(error) ? Number(error.details?.['retryAfterMs'] ?? 0) : 0
      this.#backoff.set(target, {
        delayMs: Math.min(backoffCeilingMs, 2 * delayMs),
        untilMs: this.#service.app.clock.now() + Math.max(delayMs, retryAfterMs),
      })
      return false
    }
  }
}
