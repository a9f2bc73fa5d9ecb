// One call to one target: translates the request, relays the response and counts its tokens.
import { Fault } from 'troupe'
import * as chatToMessages from '../protocol/chat-to-messages.ts'
import { badResponse, untranslatable } from '../protocol/errors.ts'
import { parseResponse, passThrough, readEvents, readUsage } from '../protocol/events.ts'
import * as messagesToChat from '../protocol/messages-to-chat.ts'
import { isObject } from '../protocol/request.ts'
import { readBody } from './provider.ts'
import type { IncomingMessage } from 'node:http'
import type { Api, Json, RequestBody, Tokens, WireUsage } from '../protocol/types.ts'
import type { Target } from './routing.ts'

/** The longest Retry-After of a provider that the gateway honours. */
const providerPauseMsMax = 300_000
const resultFields = { chat: 'choices', messages: 'content', embeddings: 'data' }

export interface Call {
  readonly api: Api
  readonly body: RequestBody
  readonly beta: string | undefined
  readonly signal: AbortSignal
  readonly bound: Tokens
  readonly hasBudget: boolean
  /** Receives a stream's frames. A returned promise applies backpressure. */
  write(text: string): Promise<unknown> | undefined
}

export class Attempt {
  readonly target: Target
  /** Once the client has output, no other target can take over. */
  hasOutput = false
  readonly #call: Call
  readonly #api: Api
  readonly #translation: typeof messagesToChat | typeof chatToMessages | undefined
  readonly #reported: Partial<Tokens> = {}
  readonly #body: string
  #outputBytes = 0

  /** Throws `model-request-invalid` if the target's API cannot express the request. */
  constructor(call: Call, target: Target) {
    this.target = target
    this.#call = call
    const isAnthropic = target.provider.type === 'anthropic'
    if (isAnthropic && call.api === 'embeddings') throw untranslatable('an embeddings request')
    this.#api = call.api
    if (isAnthropic !== (call.api === 'messages')) {
      this.#api = isAnthropic ? 'messages' : 'chat'
      this.#translation = isAnthropic ? chatToMessages : messagesToChat
    }
    try {
      this.#body = JSON.stringify(this.#providerRequest())
    } catch (error) {
      throw Fault.is(error) ? error : untranslatable('a malformed message or tool')
    }
  }

  /** As reported by the provider, or else estimated at three bytes per token. */
  get tokens(): Tokens {
    const { bound } = this.#call
    return {
      input: this.#reported.input ?? Math.ceil(bound.input / 3),
      output: this.#reported.output ?? Math.min(bound.output, Math.ceil(this.#outputBytes / 3)),
    }
  }

  /** Returns the response body, or the last frames of a stream. */
  async run(): Promise<string> {
    const { provider, health } = this.target
    const startedMs = performance.now()
    const response = await provider.post(this.#api, this.#body, this.#call.signal, this.#call.beta)
    if (response.statusCode !== 200) throw httpFault(response, provider.hideKey(await readBody(response)))
    health.latencyMs +=
      (performance.now() - startedMs - health.latencyMs) * (health.latencyMs === 0 ? 1 : 0.2)
    if (this.#call.body.stream) return this.#relay(response)
    const text = await readBody(response)
    const body = parseResponse(text)
    const result = isObject(body) ? body[resultFields[this.#api]] : undefined
    if (!Array.isArray(result) || (this.#api === 'chat' && result.length === 0))
      throw badResponse('it has no result')
    this.#outputBytes = text.length
    readUsage((body as { usage?: WireUsage }).usage, this.#reported)
    return this.#translation ? JSON.stringify(this.#translation.response(body, this.tokens)) : text
  }

  #providerRequest(): Json {
    const { body, bound, hasBudget } = this.#call
    const request: Json = { ...(this.#translation?.request(body) ?? body), model: this.target.model }
    if (this.#api === 'embeddings') return request
    if (hasBudget || this.#api === 'messages' || (body.max_completion_tokens ?? body.max_tokens)) {
      const limit = bound.output / (body.n ?? 1)
      const isOpenAi = this.target.provider.type === 'openai'
      request['max_completion_tokens'] = isOpenAi ? limit : undefined
      request['max_tokens'] = isOpenAi ? undefined : limit
    }
    if (body.stream && this.#api === 'chat')
      request['stream_options'] = { ...body.stream_options, include_usage: true }
    return request
  }

  async #relay(response: IncomingMessage): Promise<string> {
    const includesUsage = this.#call.body.stream_options?.include_usage === true
    const encoder = this.#translation?.stream(includesUsage) ?? passThrough(this.#api, includesUsage)
    for await (const event of readEvents(response)) {
      readUsage(event.message?.usage ?? event.usage, this.#reported)
      // The first Messages event has only a placeholder for the output count.
      if (event.message) delete this.#reported.output
      const content = event.delta?.text ?? event.choices?.[0]?.delta?.content
      this.#outputBytes += Buffer.byteLength(
        content ?? JSON.stringify(event.delta ?? event.choices?.[0]?.delta ?? ''),
      )
      const text = encoder.event(event)
      if (text === '') continue
      this.hasOutput = true
      await this.#call.write(text)
    }
    return encoder.end(this.tokens)
  }
}

function httpFault({ statusCode: status = 502, headers }: IncomingMessage, text: string): Fault {
  const { message, code } = errorOf(text)
  if ([400, 413, 422].includes(status)) {
    return new Fault(
      'model-request-rejected',
      `The provider rejected the request: ${(typeof message === 'string' ? message : text).slice(0, 1_000)}`,
      {
        hint: 'Correct the request and send it again.',
        details: typeof code === 'string' ? { status, providerCode: code } : { status },
      },
    )
  }
  const header = headers['retry-after'] ?? ''
  const pauseMs = /^[\d.]+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - Date.now()
  return new Fault('provider-failed', `HTTP ${status}`, {
    hint: "Check the provider's url, key and model name.",
    details: {
      status,
      ...(pauseMs >= 0 && { retryAfterMs: Math.min(pauseMs, providerPauseMsMax) }),
      // Authentication errors quote part of the provider's key.
      ...(typeof message === 'string' &&
        status !== 401 &&
        status !== 403 && { reason: message.slice(0, 300) }),
    },
  })
}

function errorOf(text: string): Json {
  try {
    const body = JSON.parse(text) as Json
    const { error = body } = body
    return isObject(error) ? error : { message: error }
  } catch {
    return {}
  }
}
