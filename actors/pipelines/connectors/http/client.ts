// Sends the requests of the HTTP connector: credentials, redirects and retries.
import { setTimeout } from 'node:timers/promises'
import { Fault } from 'troupe'
import { isRecord } from '../../data/json.ts'
import { documentBytesMax } from '../../formats/format.ts'
import { quotaDelayMs, retryAfterMs } from './rate-limit.ts'
import { followRedirect, hasPublicHost, redirectStatuses } from './redirect.ts'
import { decodeText } from '../../../shared/text/encoding.ts'
import { readBounded } from '../../../shared/read-bounded.ts'

export interface ClientOptions {
  readonly url: string
  readonly token?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Record<string, unknown>
  readonly encoding?: string
  readonly oauthUrl?: string
  readonly clientId?: string
  readonly clientSecret?: string
  readonly oauthScope?: string
  /** A successful reply has `bytes` instead of `text`. */
  readonly isFile?: boolean
}

export interface Reply {
  readonly url: URL
  readonly status: number
  readonly headers: Headers
  readonly text: string
  readonly bytes?: Buffer
  /** The start of an error's text, without credentials. */
  readonly problem?: string
}

type QuotaWait = (delayMs: number) => Promise<void>

/** Time that an HTTP source waits for one reset of a rate limit. A later reset fails the task. */
const quotaWaitMsMax = 90_000_000

const attemptsMax = 6

/** Throws `connector-failed` unless the status is a success. */
export function requireSuccess(reply: Reply): Reply {
  const { url, status, problem } = reply
  if (status < 300) return reply
  throw new Fault(
    'connector-failed',
    `${url.origin}${url.pathname} returned status ${status}${problem ? `: ${problem}` : ''}`,
    {
      hint: 'Check the URL and the credentials.',
    },
  )
}

/** @param isWrite the request may have had an effect if the server failed on it */
export function isTransient({ status, headers }: Reply, isWrite = false): boolean {
  if (status === 403) return headers.has('retry-after')
  return [429, 502, 503, 504, ...(isWrite ? [] : [408, 500])].includes(status)
}

export class ApiClient {
  readonly #options: ClientOptions
  readonly #signal: AbortSignal
  #token: string | undefined

  readonly #waitForQuota: QuotaWait | undefined

  /** Without `waitForQuota`, as in a preview, only `Retry-After` is awaited, for up to five minutes. */
  constructor(options: ClientOptions, signal: AbortSignal, waitForQuota?: QuotaWait) {
    this.#waitForQuota = waitForQuota
    this.#options = options
    this.#signal = signal
    this.#token = options.token
  }

  /** Returns the last reply, whatever its status. Credentials go only to the configured origin. */
  async send(url: URL, post?: { body: string; id?: string }): Promise<Reply> {
    const { oauthUrl } = this.#options
    const isWrite = post?.id !== undefined
    let hasNewToken = false
    for (let attempt = 1; ; attempt++) {
      if (url.origin !== new URL(this.#options.url).origin) {
        throw new Fault('paging-invalid', `The API refers to another origin, ${url.origin}`, {
          hint: 'Set url to the origin that serves the data.',
        })
      }
      if (oauthUrl !== undefined && this.#token === undefined) {
        this.#token = await this.#requestToken(new URL(oauthUrl))
        hasNewToken = true
      }
      const headers = new Headers({
        accept: this.#options.isFile === true ? '*/*' : 'application/json',
        ...this.#options.headers,
      })
      if (this.#token !== undefined) headers.set('authorization', `Bearer ${this.#token}`)
      if (post !== undefined) {
        headers.set('content-type', 'application/json')
        if (post.id !== undefined) headers.set('idempotency-key', post.id)
      }
      let reply
      try {
        reply = await this.#fetch(
          url,
          { headers, ...(post && { method: 'POST', body: post.body }) },
          !isWrite,
        )
      } catch (error) {
        if (isWrite || Fault.is(error) || attempt >= attemptsMax) throw error
        await this.#wait(attempt)
        continue
      }
      const location = post === undefined ? reply.headers.get('location') : null
      if (reply.status === 401 && oauthUrl !== undefined && !hasNewToken) this.#token = undefined
      else if (attempt >= attemptsMax) return reply
      else if (location !== null && redirectStatuses.has(reply.status)) url = new URL(location, url)
      else if (await this.#waitToRetry(reply, attempt, isWrite)) hasNewToken = false
      else return reply
    }
  }

  /** RFC 6749, section 4.4. Servers must accept Basic authentication, but some take the secret only in the body. */
  async #requestToken(url: URL): Promise<string> {
    const { clientId, clientSecret, oauthScope } = this.#options
    if (clientId === undefined || clientSecret === undefined) {
      throw new Fault('option-invalid', 'oauthUrl needs clientId and clientSecret', {
        hint: 'Add them to the connection.',
      })
    }
    const form = { grant_type: 'client_credentials', ...(oauthScope !== undefined && { scope: oauthScope }) }
    const basic = btoa([clientId, clientSecret].map(encodeURIComponent).join(':'))
    const post = (fields: Record<string, string>, headers = {}): Promise<Reply> =>
      this.#fetch(url, {
        method: 'POST',
        headers: { accept: 'application/json', ...headers },
        body: new URLSearchParams(fields),
      })
    let reply = await post(form, { authorization: `Basic ${basic}` })
    if ([400, 401].includes(reply.status))
      reply = await post({ ...form, client_id: clientId, client_secret: clientSecret })
    requireSuccess(reply)
    const grant: unknown = await new Response(reply.text).json().catch(() => undefined)
    if (isRecord(grant) && typeof grant['access_token'] === 'string') return grant['access_token']
    throw new Fault('connector-failed', `${url.origin}${url.pathname} returned no access_token`, {
      hint: 'Set oauthUrl to the token endpoint.',
    })
  }

  /** A file may be served by another origin, often under a link that is valid once, so a retry starts at `url`. */
  async #respond(
    url: URL,
    init: RequestInit,
  ): Promise<{ status: number; headers: Headers; body: AsyncIterable<Uint8Array> | null }> {
    const signal = this.#signal
    const own = await fetch(url, { ...init, signal, redirect: 'manual' })
    const location = redirectStatuses.has(own.status) ? own.headers.get('location') : null
    const target = new URL(location ?? url, url)
    if (this.#options.isFile !== true || target.origin === url.origin) return own
    await own.body?.cancel()
    const body = await followRedirect(target, { isFromPublic: await hasPublicHost(url), signal })
    const headers = Object.entries(body.headers).map(([name, value]): [string, string] => [
      name,
      String(value),
    ])
    return { status: body.statusCode ?? 0, headers: new Headers(headers), body }
  }

  async #fetch(url: URL, init: RequestInit, hasRecords = false): Promise<Reply> {
    const { status, headers, body } = await this.#respond(url, init)
    const [subject, hint] =
      this.#options.isFile === true
        ? ['The file', 'Upload it instead.']
        : ['A page', 'Request smaller pages.']
    const tooLarge = (): Fault =>
      new Fault('file-too-large', `${subject} has more than ${documentBytesMax} bytes`, { hint })
    const bytes = await readBounded(body, documentBytesMax, tooLarge)
    if (this.#options.isFile === true && status < 300) return { url, status, headers, text: '', bytes }
    // JSON has no charset (RFC 8259), and servers often name a wrong one. The text of other replies is only quoted.
    const text = hasRecords && status < 300 ? decodeText(bytes, this.#options.encoding) : bytes.toString()
    return {
      url,
      status,
      headers,
      text,
      ...(status >= 400 && { problem: this.excerpt(text, url, init.headers) }),
    }
  }

  /** The start of a response for an error message. An API may quote the credentials that it refuses. */
  excerpt(text: string, url: URL, sent?: RequestInit['headers']): string {
    const { headers = {}, clientSecret, body = {} } = this.#options
    const named = [
      ...url.searchParams,
      ...Array.from(JSON.stringify(body).matchAll(/"([^"]+)":"([^"]+)"/g), (match) => match.slice(1)),
    ]
    const secrets = [
      this.#token,
      clientSecret,
      new Headers(sent).get('authorization'),
      ...Object.values(headers).map(String),
      ...new URL(this.#options.url).searchParams.values(),
      ...named
        .filter(([name = '']) => /pass|token|key|secret|sig|auth/i.test(name))
        .map(([, value]) => value),
    ]
      .flatMap((secret) => (secret ? secret.replace(/^\w+ (?=\S)/, '') : []))
      .flatMap((secret) => [
        secret,
        encodeURIComponent(secret),
        JSON.stringify(secret).slice(1, -1),
        secret.replaceAll('/', '\\/'),
      ])
      .toSorted((a, b) => b.length - a.length)
    return secrets
      .reduce((rest, secret) => rest.replaceAll(secret, '***'), text)
      .slice(0, 300)
      .replaceAll(/[\s\p{Cc}]+/gu, ' ')
      .trim()
  }

  /** Returns false at once if another request would get the same reply. */
  async #waitToRetry(reply: Reply, attempt: number, isWrite: boolean): Promise<boolean> {
    const quotaMs = quotaDelayMs(reply) ?? 0
    if (quotaMs > 0 && this.#waitForQuota !== undefined) {
      if (quotaMs > quotaWaitMsMax)
        throw new Fault(
          'connector-failed',
          `The rate limit of ${reply.url.origin} resets only in ${Math.round(quotaMs / 3_600_000)} hours`,
          {
            hint: 'Rerun this run after the reset. It continues at the same page.',
          },
        )
      await this.#waitForQuota(quotaMs)
    } else if (isTransient(reply, isWrite)) await this.#wait(attempt, retryAfterMs(reply.headers))
    else return false
    return true
  }

  #wait(attempt: number, askedMs?: number): Promise<void> {
    const delayMs = askedMs === undefined ? 100 * 2 ** attempt : Math.min(askedMs, 300_000)
    return setTimeout(delayMs, undefined, { signal: this.#signal })
  }
}
