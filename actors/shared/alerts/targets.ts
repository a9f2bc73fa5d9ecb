// Alert destinations and their validation.
import * as v from 'valibot'
import { variantOf } from '../schemas.ts'
import { headers, listOf, parseSetting, text, texts, url } from '../settings.ts'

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
  readonly certificate?: string | undefined
}

export type AlertTarget = WebhookTarget | SmtpTarget

const targetSchema = v.variant(
  'type',
  [
    variantOf({ type: v.picklist(['webhook', 'slack', 'alertmanager']), url: url(), headers }),
    variantOf({
      type: v.literal('smtp'),
      url: url('smtp'),
      from: text,
      to: v.pipe(
        texts,
        v.check(
          (to) => to.length > 0 && to.every((address) => address.includes('@')),
          'must be email addresses',
        ),
      ),
      certificate: v.optional(text),
    }),
  ],
  'must be a target whose type is webhook, slack, alertmanager or smtp',
)

/** @throws {Fault} `setting-invalid` */
export function parseAlertTargets(value: unknown): AlertTarget[] {
  return parseSetting('alerts', listOf(targetSchema), value)
}
