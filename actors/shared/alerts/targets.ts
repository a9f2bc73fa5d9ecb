// Alert destinations and their validation.
import { Fields, listOf } from '../fields.ts'

export interface WebhookTarget {
  /** `webhook` posts the alert as JSON; `slack` posts an incoming-webhook message; `alertmanager` takes its base URL. */
  readonly type: 'webhook' | 'slack' | 'alertmanager'
  readonly url: string
  readonly headers?: Readonly<Record<string, string>>
}

export interface SmtpTarget {
  readonly type: 'smtp'
  /** `smtp://user:password@host:587`, or `smtps://` for implicit TLS. */
  readonly url: string
  readonly from: string
  readonly to: string | readonly string[]
  /** The path of a PEM file with the server's self-signed certificate, or with its private authority. */
  readonly certificate?: string
}

export type AlertTarget = WebhookTarget | SmtpTarget

/** @throws {Fault} `setting-invalid` */
export function parseAlertTargets(value: unknown): AlertTarget[] {
  return listOf('alerts', value, (item, label) => {
    const type = new Fields(label, item).choice('type', ['webhook', 'slack', 'alertmanager', 'smtp'])
    if (type !== 'smtp') {
      const fields = new Fields(label, item, ['type', 'url', 'headers'])
      return { type, url: fields.url('url'), headers: fields.headers() }
    }
    const fields = new Fields(label, item, ['type', 'url', 'from', 'to', 'certificate'])
    const to = fields.texts('to')
    if (to.length === 0 || !to.every((address) => address.includes('@')))
      throw fields.invalid('to', 'email addresses')
    const certificate = fields.optionalText('certificate')
    return {
      type,
      url: fields.url('url', 'smtp'),
      from: fields.text('from'),
      to,
      ...(certificate && { certificate }),
    }
  })
}
