// Delivers alerts to one configured target, in order. The key is the target's position in the configuration,
// or `PROJECT.PIPELINE` for the recipients that a pipeline's owner has chosen. The queue `PROJECT.PIPELINE.results`
// has its own recipients, and is the only one that gets results.
import { appSettings, defineActor } from 'troupe'
import { sendAlert } from '../../shared/alerts/send.ts'
import { parseAlertTargets } from '../../shared/alerts/targets.ts'
import { actorEnvironment } from '../execution/environment.ts'
import { removeOwnRows, sendResult, withOwnRows } from './result-mail.ts'
import type { Delivery, MailOutcome } from './result-mail.ts'
import type { Self, TaskDone, TaskFailed } from 'troupe'
import type { Alert } from '../../shared/alerts/send.ts'
import type { AlertTarget, SmtpTarget } from '../../shared/alerts/targets.ts'
import type { Environment, PipelinesConfig } from '../execution/environment.ts'

/** Pipeline alerts that wait for one target. Later ones are dropped with a warning; emails with results never are. */
const waitingAlertsMax = 100

/** Failed attempts after which a waiting email with a result is reported in an alert. */
const reportedFailures = 15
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
      const { queue } = self.state
      if (!('results' in alert) && queue.length >= waitingAlertsMax)
        return self.log.warn(`The queue is full; dropped the alert "${alert.title}"`)
      // Deferred emails come last, so that one reader's mailbox does not delay the other readers.
      const place = Math.max(
        queue.findLastIndex((each) => !isDeferred(each)) + 1,
        Number(self.resources.mail.isSending),
      )
      queue.splice(place, 0, alert)
      if (place === 0) self.after(0, 'send', undefined, { durable: true })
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
    async sent(self: AlertSelf, { value }: TaskDone<MailOutcome | undefined>): Promise<void> {
      const [{ queue }, { deferred = [], refused = [] }] = [self.state, { ...value }]
      self.resources.mail.isSending = false
      const alert = queue.shift()
      const delivery = alert !== undefined && 'results' in alert ? alert : undefined
      if (delivery !== undefined && refused.length > 0)
        reportMail(self, delivery, `The mail server has refused it for ${refused.join(', ')}`)
      if (delivery !== undefined && deferred.length > 0)
        queue.push({ ...withFailure(self, delivery, `defers ${deferred.join(', ')}`), deferred })
      if (deferred.length === 0 || !isDeferred(queue[0])) self.after(0, 'send', undefined, { durable: true })
      await self.save()
      if (delivery !== undefined && deferred.length === 0) await withStore(self, delivery, removeOwnRows)
    },
    failed(self: AlertSelf, { fault }: TaskFailed): void {
      const { queue } = self.state
      self.resources.mail.isSending = false
      self.log.warn(`${fault.message}; retrying`)
      if (queue[0] !== undefined && 'results' in queue[0])
        queue[0] = withFailure(self, queue[0], "does not take it; see the service's log")
    },
  },
})

function isDeferred(item: Alert | Delivery | undefined): boolean {
  return item !== undefined && 'deferred' in item
}

function withFailure(self: AlertSelf, delivery: Delivery, problem: string): Delivery {
  const failures = (delivery.failures ?? 0) + 1
  if (failures === reportedFailures)
    reportMail(self, delivery, `It still waits, because the mail server ${problem}`)
  return { ...delivery, failures }
}

/** Alerts the configured targets and the recipients of the pipeline's alerts. */
function reportMail(self: AlertSelf, { project, name, runId, failures = 0 }: Delivery, text: string): void {
  const title = `A result of the pipeline ${project}/${name} has not reached a reader`
  const alert: Alert = {
    source: 'pipelines',
    id: `${runId}-mail-${failures}`,
    severity: 'warning',
    status: 'firing',
    title,
    text,
  }
  self.log.warn(`${title}. ${text}`)
  const { alerts = [] } = appSettings<PipelinesConfig>(self, 'pipelines').config
  for (const key of [...alerts.keys(), `${project}.${name}`])
    self.entity(alertActor, String(key)).tell('add', alert, { reliable: true })
}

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
    async (signal) =>
      target?.type === 'smtp' ? await sendResult(target, delivery, environment, signal) : undefined,
    { key: 'delivery', done: 'sent', failed: 'failed' },
  )
}
