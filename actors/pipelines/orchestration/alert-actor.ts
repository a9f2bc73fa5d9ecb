// Delivers alerts to one configured target, in order. The key is the target's position in the configuration,
// or `PROJECT.PIPELINE` for the recipients that a pipeline's owner has chosen.
import { appSettings, defineActor } from 'troupe'
import { sendAlert } from '../../shared/alerts/send.ts'
import { parseAlertTargets } from '../../shared/alerts/targets.ts'
import type { Self, TaskFailed } from 'troupe'
import type { Alert } from '../../shared/alerts/send.ts'
import type { AlertTarget, SmtpTarget } from '../../shared/alerts/targets.ts'
import type { PipelinesConfig } from '../execution/environment.ts'

/** Pipeline alerts that wait for one target. Later ones are dropped with a warning. */
const waitingAlertsMax = 100

type AlertSelf = Self<{ readonly index?: number; recipients?: readonly string[]; queue: Alert[] }>

export function mailServerOf({ alerts = [] }: PipelinesConfig): SmtpTarget | undefined {
  return parseAlertTargets(alerts).find((target) => target.type === 'smtp')
}

function targetOf(
  config: PipelinesConfig,
  { index, recipients = [] }: AlertSelf['state'],
): AlertTarget | undefined {
  if (index !== undefined) return parseAlertTargets(config.alerts ?? [])[index]
  const server = mailServerOf(config)
  return server && recipients.length > 0 ? { ...server, to: [...recipients] } : undefined
}

export const alertActor = defineActor('pipeline-alert', {
  durable: 'state',
  state: (key: string): AlertSelf['state'] =>
    key.includes('.') ? { queue: [] } : { index: Number(key), queue: [] },
  on: {
    /** Also applies to waiting alerts, so that correcting an address unblocks the queue. */
    address(self: AlertSelf, recipients: readonly string[]): void {
      self.state.recipients = recipients
    },
    add(self: AlertSelf, alert: Alert): void {
      if (self.state.queue.length >= waitingAlertsMax)
        self.log.warn(`The queue is full; dropped the alert "${alert.title}"`)
      else if (self.state.queue.push(alert) === 1) self.after(0, 'send', undefined, { durable: true })
    },
    send(self: AlertSelf): void {
      const [alert] = self.state.queue
      if (alert === undefined) return
      const target = targetOf(appSettings<PipelinesConfig>(self, 'pipelines').config, self.state)
      if (target === undefined) self.log.warn(`The target was removed; dropped the alert "${alert.title}"`)
      // This timer retries after a failure or a crash.
      self.after(60_000, 'send', undefined, { durable: true })
      self.task(
        async (signal) => {
          if (target !== undefined) await sendAlert(target, alert, { signal })
        },
        { key: 'delivery', done: 'sent', failed: 'failed' },
      )
    },
    async sent(self: AlertSelf): Promise<void> {
      self.state.queue.shift()
      self.after(0, 'send', undefined, { durable: true })
      await self.save()
    },
    failed: (self: AlertSelf, { fault }: TaskFailed): void => self.log.warn(`${fault.message}; retrying`),
  },
})
