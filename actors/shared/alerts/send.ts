// Sends an alert by webhook, Slack, Alertmanager or SMTP, with retries.
import { hash, X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { checkServerIdentity } from 'node:tls'
import type { ConnectionOptions } from 'node:tls'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import { errorText } from '../values.ts'
import type { Transporter } from 'nodemailer'
import type { AlertTarget, SmtpTarget, WebhookTarget } from './targets.ts'

export type Severity = 'info' | 'warning' | 'critical'

export interface Alert {
  /** The same for a problem's firing and resolved notices. */
  readonly id: string
  readonly status: 'firing' | 'resolved'
  /** Tells a later notice about a firing problem from the first one. */
  readonly update?: number | undefined
  readonly title: string
  readonly text: string
  readonly severity?: Severity | undefined
  readonly source?: string | undefined
  readonly link?: string | undefined
  readonly details?: unknown
  /** What Alertmanager routes and groups by. They must be the same in all notices of one `id`. */
  readonly labels?: Readonly<Record<string, string>> | undefined
  /** How long Alertmanager keeps it firing unless it is sent again; default a day. */
  readonly expiresMs?: number | undefined
}

export interface SendOptions {
  readonly signal?: AbortSignal | undefined
  /** Default 3. */
  readonly attemptsMax?: number
  /** For each attempt; default 10,000. */
  readonly timeoutMs?: number
}

/** The longest `Retry-After` of an alert receiver that is honoured. */
const alertRetryAfterMsMax = 900_000

const formats = {
  webhook: (alert: Alert): object => ({ version: 1, ...alert }),
  slack: slackMessage,
  alertmanager: alertmanagerMessage,
}

class Refusal extends Error {
  readonly retryAfterMs: number

  constructor({ status, headers }: Response) {
    super(`HTTP ${status}`)
    const value = headers.get('retry-after') ?? ''
    const delayMs = /^\d+$/.test(value) ? 1_000 * Number(value) : Date.parse(value) - Date.now()
    this.retryAfterMs = delayMs > 0 ? Math.min(delayMs, alertRetryAfterMsMax) : 0
  }
}

/**
 * Every attempt has the same `Idempotency-Key` or `Message-ID`, so a receiver can drop duplicates.
 * @throws {Fault} `alert-failed`, with `details.retryAfterMs` if the receiver has sent `Retry-After`
 */
export async function sendAlert(target: AlertTarget, alert: Alert, options: SendOptions = {}): Promise<void> {
  const { signal = new AbortController().signal, attemptsMax = 3, timeoutMs = 10_000 } = options
  let waiting = target.type === 'smtp' ? [target.to].flat() : []
  for (let attempt = 1; ; attempt++) {
    try {
      if (target.type !== 'smtp')
        return await post(target, alert, AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]))
      const mail = { key: keyOf(alert), subject: subjectOf(alert), text: bodyOf(alert) }
      const rejections = await sendMail({ ...target, to: waiting }, mail, timeoutMs)
      waiting = rejections.flatMap(({ recipient = '', responseCode = 0 }) =>
        responseCode < 500 ? recipient : [],
      )
      if (waiting.length === 0) return
      throw new Error(`the server has deferred ${waiting.join(', ')}`)
    } catch (error) {
      const retryAfterMs = error instanceof Refusal ? error.retryAfterMs : 0
      if (attempt >= attemptsMax || signal.aborted || retryAfterMs > timeoutMs) {
        // The rest of the URL may be a secret.
        const host = URL.parse(target.url)?.host
        throw new Fault(
          'alert-failed',
          `Cannot send a ${target.type} alert to ${host}: ${errorText(error)}`,
          {
            hint: "Check the target's address and credentials.",
            details: retryAfterMs > 0 ? { retryAfterMs } : undefined,
          },
        )
      }
      await sleep(Math.max(retryAfterMs, 100 * 2 ** attempt))
    }
  }
}

async function post({ type, url, headers }: WebhookTarget, alert: Alert, signal: AbortSignal): Promise<void> {
  const response = await fetch(type === 'alertmanager' ? alertmanagerUrl(url) : url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'idempotency-key': keyOf(alert), ...headers },
    body: JSON.stringify(formats[type](alert)),
    redirect: 'manual',
    signal,
  })
  await response.body?.cancel()
  if (!response.ok) throw new Refusal(response)
}

function alertmanagerUrl(base: string): URL {
  const url = new URL(base)
  url.pathname = url.pathname.replace(/(\/api\/v2\/alerts)?\/?$/, '/api/v2/alerts')
  return url
}

/** Without `endsAt`, Alertmanager would call an alert resolved five minutes after its sender has failed. */
function alertmanagerMessage(alert: Alert): object {
  const { id, status, title, text, severity, source = 'troupe', link, labels, expiresMs = 86_400_000 } = alert
  const nowMs = Date.now()
  return [
    {
      labels: { alertname: source, source, id, ...labels },
      annotations: { summary: title, description: text, severity },
      startsAt: new Date(nowMs).toISOString(),
      endsAt: new Date(nowMs + (status === 'firing' ? expiresMs : 0)).toISOString(),
      generatorURL: URL.parse(link ?? '')?.href,
    },
  ]
}

function slackMessage(alert: Alert): object {
  const text = `${subjectOf(alert)}\n${bodyOf(alert)}`
  return {
    text: text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'),
    mrkdwn: false,
  }
}

export interface Mail {
  /** Becomes the `Message-ID`. */
  readonly key: string
  readonly subject: string
  readonly text: string
  /** Whether several recipients are left out of the header, so that none sees the others. */
  readonly hidesRecipients?: boolean
  readonly attachments?: { readonly filename: string; readonly content: Buffer }[]
}

/** The mail server's answer to an address that it has not accepted. */
export interface Rejection {
  readonly recipient?: string | undefined
  readonly responseCode?: number | undefined
  readonly response?: string | undefined
}

/** Makes one attempt. If the server accepts no address, it throws an error that has `rejectedErrors`. */
export async function sendMail(
  { url, from, to, certificate }: SmtpTarget,
  { key, hidesRecipients = false, ...mail }: Mail,
  timeoutMs: number,
): Promise<readonly Rejection[]> {
  const { createTransport } = await import('nodemailer')
  // The URL is not passed on, because its query could select a transport that runs a program.
  const { protocol, hostname, port, username, password } = new URL(url)
  const secure = protocol === 'smtps:'
  const auth = { user: decodeURIComponent(username), pass: decodeURIComponent(password) }
  const isLoopback = ['localhost', '127.0.0.1', '[::1]'].includes(hostname)
  const recipients = [to].flat()
  const transport: Transporter<{ rejectedErrors?: Rejection[] }> = createTransport({
    host: hostname.replaceAll(/[[\]]/g, ''),
    port: Number(port) || (secure ? 465 : 587),
    secure,
    ...(username === '' ? {} : { auth, requireTLS: !isLoopback }),
    // A stock mail server has a self-signed certificate, and nobody else can answer on loopback.
    tls: certificate === undefined ? { rejectUnauthorized: !isLoopback } : await trusting(certificate),
    ...(certificate !== undefined && { requireTLS: true }),
    connectionTimeout: timeoutMs,
    greetingTimeout: timeoutMs,
    socketTimeout: timeoutMs,
  })
  try {
    const { rejectedErrors = [] } = await transport.sendMail({
      from,
      ...(hidesRecipients && recipients.length > 1
        ? { to: 'undisclosed-recipients:;', bcc: recipients }
        : { to: recipients }),
      ...mail,
      messageId: `<${key}@troupe.invalid>`,
    })
    return rejectedErrors
  } finally {
    transport.close()
  }
}

/** A server that has exactly this certificate may have any name. */
async function trusting(file: string): Promise<ConnectionOptions> {
  const ca = await readFile(file, 'utf8')
  const { fingerprint256 } = new X509Certificate(ca)
  return {
    ca,
    checkServerIdentity: (host, peer) =>
      peer.fingerprint256 === fingerprint256 ? undefined : checkServerIdentity(host, peer),
  }
}

function subjectOf({ status, title }: Alert): string {
  return `[${status.toUpperCase()}] ${title.replaceAll(/\s+/g, ' ')}`
}

function bodyOf({ text, link }: Alert): string {
  return link === undefined ? text : `${text}\n${link}`
}

function keyOf({ source, id, status, update }: Alert): string {
  return hash(
    'sha256',
    JSON.stringify([source, id, status, ...(update === undefined ? [] : [update])]),
  ).slice(0, 32)
}
