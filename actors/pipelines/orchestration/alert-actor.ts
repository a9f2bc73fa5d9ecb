// Delivers alerts to one configured target, in order. The key is the target's position in the configuration,
// or `PROJECT.PIPELINE` for the recipients that a pipeline's owner has chosen. The queue `PROJECT.PIPELINE.results`
// has its own recipients, and is the only one that gets results.
import { appSettings, defineActor } from 'troupe'
import { sendAlert, sendMail } from '../../shared/alerts/send.ts'
import { parseAlertTargets } from '../../shared/alerts/targets.ts'
import { actorEnvironment } from '../execution/environment.ts'
import { removeOwnRows, resultMail, withOwnRows } from './result-mail.ts'
import type { Delivery } from './result-mail.ts'
import type { Self, TaskFailed } from 'troupe'
import type { Alert } from '../../shared/alerts/send.ts'
import type { AlertTarget, SmtpTarget } from '../../shared/alerts/targets.ts'
import type { Environment, PipelinesConfig } from '../execution/environment.ts'

/** Pipeline alerts that wait for one target. Later ones are dropped with a warning; emails with results never are. */
const waitingAlertsMax = 100

/** Time for each step of the dialogue with the mail server. */
const mailTimeoutMs = 60_000
const retryMs = 60_000

type AlertSelf = Self<
  { readonly index?: number; recipients?: readonly string[]; queue: (Alert | Delivery)[] },
  Record<never, never>,
  { mail: { isSending: boolean } }
>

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
  resources: { mail: (): { isSending: boolean } => ({ isSending: false }) },
  on: {
    /** Also applies to waiting alerts, so that correcting an address unblocks the queue. */
    address(self: AlertSelf, recipients: readonly string[]): void {
      self.state.recipients = recipients
    },
    async add(self: AlertSelf, given: Alert | Delivery): Promise<void> {
      const alert = 'results' in given ? ((await withStore(self, given, withOwnRows)) ?? given) : given
      if (!('results' in alert) && self.state.queue.length >= waitingAlertsMax)
        self.log.warn(`The queue is full; dropped the alert "${alert.title}"`)
      else if (self.state.queue.push(alert) === 1) self.after(0, 'send', undefined, { durable: true })
    },
    send(self: AlertSelf): void {
      const [alert] = self.state.queue
      if (alert === undefined) return
      const target = targetOf(appSettings<PipelinesConfig>(self, 'pipelines').config, self.state)
      // This timer retries after a failure or a crash.
      self.after(retryMs, 'send', undefined, { durable: true })
      if (target === undefined && 'results' in alert && self.state.recipients?.length)
        return self.log.warn(`pipelines.alerts has no smtp target, so the email "${alert.title}" waits`)
      if (target === undefined) self.log.warn(`The target was removed; dropped the alert "${alert.title}"`)
      if ('results' in alert) return mailResult(self, target, alert)
      self.task(
        async (signal) => {
          if (target !== undefined) await sendAlert(target, alert, { signal })
        },
        { key: 'delivery', done: 'sent', failed: 'failed' },
      )
    },
    async sent(self: AlertSelf): Promise<void> {
      self.resources.mail.isSending = false
      const alert = self.state.queue.shift()
      self.after(0, 'send', undefined, { durable: true })
      await self.save()
      if (alert !== undefined && 'results' in alert) await withStore(self, alert, removeOwnRows)
    },
    failed(self: AlertSelf, { fault }: TaskFailed): void {
      self.resources.mail.isSending = false
      self.log.warn(`${fault.message}; retrying`)
    },
  },
})

/** A failure of the store must not stop the email, which can still use the rows of its run. */
function withStore<T>(
  self: AlertSelf,
  delivery: Delivery,
  action: (delivery: Delivery, environment: Environment) => Promise<T>,
): Promise<T | undefined> {
  return action(delivery, actorEnvironment(self, delivery.project)).catch((error: unknown) => {
    self.log.warn(`Cannot copy or remove the rows of the email "${delivery.title}": ${String(error)}`)
    return undefined
  })
}

function mailResult(self: AlertSelf, target: AlertTarget | undefined, delivery: Delivery): void {
  // A slow transfer cannot be aborted, so a second attempt would repeat the email.
  if (self.resources.mail.isSending) return
  self.resources.mail.isSending = true
  const environment = actorEnvironment(self, delivery.project)
  self.task(
    async (signal) => {
      if (target?.type !== 'smtp') return
      const mail = await resultMail(delivery, environment, signal)
      signal.throwIfAborted()
      await sendMail(target, mail, mailTimeoutMs)
    },
    { key: 'delivery', done: 'sent', failed: 'failed' },
  )
}
