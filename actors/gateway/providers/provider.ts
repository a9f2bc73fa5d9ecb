// Sends HTTP requests to one provider over pooled connections. Redirects are not followed.
import * as http from 'node:http'
import * as https from 'node:https'
import { urlToHttpOptions } from 'node:url'
import { Fault } from 'troupe'
import { modelRequestMsMax } from '../keys/accounting.ts'
import { badResponse } from '../protocol/errors.ts'
import { asksForReasoning, modelBodyBytesMax } from '../protocol/request.ts'
import { regionOfHost } from './service.ts'
import type { AppClock } from 'troupe'
import type { ProviderConfig } from '../config.ts'
import type { Api, RequestBody } from '../protocol/types.ts'

export const apiPaths: Record<Api | 'messagesCount' | 'responsesCount' | 'compact', string> = {
  chat: '/chat/completions',
  messages: '/messages',
  embeddings: '/embeddings',
  responses: '/responses',
  compact: '/responses/compact',
  messagesCount: '/messages/count_tokens',
  responsesCount: '/responses/input_tokens',
}
/** How long a model provider may take to connect, or be silent in a stream without reasoning. */
const providerTimeoutMsDefault = 120_000

export type ProviderResponse = http.IncomingMessage
export type ProviderHeaders = http.IncomingHttpHeaders
export type ReadSecret = (name: string) => Promise<string>

export function invalidConfig(problem: string): Fault {
  return new Fault('gateway-config-invalid', `Cannot configure the gateway: ${problem}`, {
    hint: 'Correct the configuration; see docs/apps/agents/gateway.md.',
  })
}

export class Provider {
  readonly name: string
  readonly type: NonNullable<ProviderConfig['type']>
  readonly hasResponses: boolean
  readonly region: string | undefined
  readonly config: ProviderConfig
  readonly #readSecret: ReadSecret
  readonly #clock: AppClock | undefined
  readonly #url: URL
  readonly #basePath: string
  readonly #transport: typeof http | typeof https
  readonly #agent: http.Agent
  readonly #options: http.RequestOptions
  #apiKey: string | undefined

  constructor(
    name: string,
    config: ProviderConfig,
    readSecret: ReadSecret,
    clock?: AppClock,
    defaultPath = '/v1',
  ) {
    const url = URL.parse(config.url)
    if (url === null || !/^https?:$/.test(url.protocol))
      throw invalidConfig(`the url of "${name}" is not an HTTP URL`)
    this.#apiKey = (config.apiKeyEnv === undefined ? config.apiKey : process.env[config.apiKeyEnv])?.trim()
    if (config.apiKeyEnv !== undefined && !this.#apiKey)
      throw invalidConfig(`the variable ${config.apiKeyEnv} is not set`)
    this.name = name
    this.type = config.type ?? 'compatible'
    this.hasResponses = this.type !== 'anthropic' && (config.responses ?? this.type === 'openai')
    this.region = config.region ?? regionOfHost(url.hostname)
    this.config = config
    this.#readSecret = readSecret
    this.#clock = clock
    this.#url = url
    this.#basePath = url.pathname.replace(/\/$/, '') || defaultPath
    this.#transport = url.protocol === 'https:' ? https : http
    const timeout = config.timeoutMs ?? providerTimeoutMsDefault
    this.#agent = new this.#transport.Agent({ keepAlive: true, timeout })
    const { hostname, port, auth } = urlToHttpOptions(url)
    this.#options = { hostname, port, auth, method: 'POST', agent: this.#agent, timeout }
  }

  /** Resolves when the response headers arrive. Calls `onSent` once the whole request has left. */
  async post(
    api: keyof typeof apiPaths,
    body: object,
    signal: AbortSignal,
    beta?: string,
    onSent?: () => void,
  ): Promise<http.IncomingMessage> {
    if (this.config.apiKeySecret !== undefined)
      this.#apiKey = (await this.#readSecret(this.config.apiKeySecret)).trim()
    // A model is silent while it reasons or writes a whole answer. Giving up then would buy the answer again.
    const isSilent =
      api !== 'embeddings' &&
      !api.endsWith('Count') &&
      (!(body as RequestBody).stream || asksForReasoning(body as RequestBody))
    const timeoutMs = this.config.timeoutMs ?? (isSilent ? modelRequestMsMax : providerTimeoutMsDefault)
    const headers: Record<string, string> = { 'content-type': 'application/json' }
    if (this.type === 'anthropic') {
      headers['anthropic-version'] = '2023-06-01'
      if (beta) headers['anthropic-beta'] = beta
      if (this.#apiKey) headers['x-api-key'] = this.#apiKey
    } else if (this.#apiKey) headers['authorization'] = `Bearer ${this.#apiKey}`
    const path = this.#basePath + apiPaths[api] + this.#url.search
    signal.throwIfAborted()
    return new Promise((resolve, reject) => {
      let response: http.IncomingMessage | undefined
      const request = this.#transport.request({ ...this.#options, path, headers }, (incoming) => {
        response = incoming.setEncoding('utf8')
        resolve(response)
      })
      // Applies once connected. It also replaces a pooled socket's idle timeout, which is often 5 s.
      request.setTimeout(timeoutMs)
      const stop = (problem: string, isTimeout = false) =>
        (response ?? request).destroy(badResponse(problem, { isTimeout }))
      signal.addEventListener('abort', () => stop('the request was cancelled'))
      const expire = () => stop(`no data for ${timeoutMs} ms`, true)
      request.on('timeout', expire)
      // The text is made here, so that nothing keeps it while the provider works. As a string, it would be copied to
      // join the headers, and then measured and encoded.
      request.on('error', reject).end(Buffer.from(JSON.stringify(body)), () => {
        if (response !== undefined || request.destroyed) return
        if (this.#clock) watchSilence(request, this.#clock, timeoutMs, expire)
        onSent?.()
      })
    })
  }

  hideKey(text: string): string {
    return this.#apiKey ? text.replaceAll(this.#apiKey, '…') : text
  }

  close(): void {
    this.#agent.destroy()
  }
}

/** The socket times connecting and sending, whose progress only it can see. The wait for the model is on the clock. */
function watchSilence(
  request: http.ClientRequest,
  clock: AppClock,
  timeoutMs: number,
  expire: () => void,
): void {
  const { socket } = request.setTimeout(0)
  let heardMs = clock.now()
  const hear = () => (heardMs = clock.now())
  const check = () => {
    const leftMs = heardMs + timeoutMs - clock.now()
    if (leftMs > 0) alarm = clock.after(leftMs, check)
    else expire()
  }
  let alarm = clock.after(timeoutMs, check)
  socket?.on('data', hear)
  request.once('close', () => {
    alarm.cancel()
    socket?.off('data', hear)
  })
}

export function readBody(response: http.IncomingMessage): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = ''
    response.on('data', (chunk: string) => {
      text += chunk
      if (text.length > modelBodyBytesMax) response.destroy(badResponse('it is too large'))
    })
    response.on('end', () => resolve(text)).on('error', reject)
  })
}
