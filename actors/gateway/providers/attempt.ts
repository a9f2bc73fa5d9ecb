// One call to one target: sends the request, relays the response and counts its tokens.
import { Fault } from 'troupe'
import { checkFinished, normalizeChat } from '../protocol/chat-collector.ts'
import { checkStopReason } from '../protocol/chat-to-messages.ts'
import { badResponse, budgetEnded } from '../protocol/errors.ts'
import {
  doneFrame,
  endsPart,
  frame,
  hasContent,
  hasStopReason,
  outputBytesOf,
  parseResponse,
  passThrough,
  pipe,
  readEvents,
} from '../protocol/events.ts'
import { isObject } from '../protocol/json.ts'
import { asksForReasoning } from '../protocol/request.ts'
import { readUsage } from '../protocol/usage.ts'
import { providerFault } from './failures.ts'
import { KeptAliveStream } from './keep-alive.ts'
import { providerRequest, withOutputLimit } from './provider-request.ts'
import { readBody } from './provider.ts'
import { readService, requestedService } from './service.ts'
import { withToolLimit } from './server-work.ts'
import type { ProviderHeaders, ProviderResponse } from './provider.ts'
import type { AppClock } from 'troupe'
import type { Redaction } from '../protocol/redact.ts'
import type { Api, Json, RequestBody, StreamEvent, Tokens } from '../protocol/types.ts'
import type { Ownership } from '../responses/response-store.ts'
import type { Mode, ProviderRequest } from './provider-request.ts'
import type { Target } from './routing.ts'
import type { Service } from './service.ts'

/** Attempts of one request to a model, when the gateway corrects what the model has refused. */
const triesMax = 7
/** Unparsed frames are kept up to this length, because their size matters only if no usage follows. */
const unmeasuredLength = 65_536
/** How long the gateway reads on for the usage of a finished answer that is no longer wanted. */
const usageWaitMsMax = 5_000
/** Assumed of output that nothing is known about: to compare prices, and to charge a lost or cancelled request. */
export const typicalOutputTokens = 4_096
/** What each answer leaves of a target's earlier peak. */
const peakDecay = 0.9
const missingRouteStatuses: ReadonlySet<number | undefined> = new Set([404, 405, 501])
/** How long chats avoid a missing `/responses`, which may have been missing only during a deployment. */
const responsesRecheckMs = 600_000
const resultFields = { chat: 'choices', messages: 'content', embeddings: 'data', responses: 'output' }

/** What a reservation covers. */
export interface Allowance {
  readonly bound: Tokens
  /** The limit to give to server tools that have none. */
  readonly toolCallsMax: number | undefined
  /** Output tokens per choice: what the client or operator `set`, all that a `budget` covers, or what is `assumed` of a model. */
  readonly limit: { readonly tokens: number; readonly source: 'set' | 'budget' | 'assumed' }
}

export interface Call extends Allowance {
  readonly api: Api
  readonly body: RequestBody
  readonly mode: Mode
  readonly clock: AppClock
  readonly keyName: string
  readonly hasBudget: boolean
  readonly beta: string | undefined
  readonly signal: AbortSignal
  readonly redaction: Redaction | undefined
  readonly ownership: Ownership | undefined
  /** Receives a stream's frames. A returned promise applies backpressure. */
  write(text: string): Promise<unknown> | undefined
  onHeaders(headers: ProviderHeaders): void
}

export class Attempt {
  readonly target: Target
  /** Once the client has output, no other target can take over. */
  hasOutput = false
  /** The complete response, if the client uses the Responses API. */
  response: Json | undefined
  /** As the provider reports it, or else as requested. */
  readonly service: Service
  readonly #call: Call
  #request: ProviderRequest
  /** A `native` chat found no `/responses`, and is repeated as a plain chat. */
  #hasFallenBack = false
  readonly #reported: Partial<Tokens> = {}
  /** Closes the provider's connection. */
  readonly #upstream = new AbortController()
  #usageTimer: ReturnType<AppClock['after']> | undefined
  /** After `part-ended`, either more output or the stop reason follows. */
  #progress: 'writing' | 'part-ended' | 'stopped' = 'writing'
  /** A stop reason that reports a failure. It is thrown after the usage, which follows it. */
  #failure: Fault | undefined
  #unseenTokens = 0
  #limit: number | undefined
  #outputBytes = 0
  #unmeasured = ''
  #isCutByBudget = false
  /** The provider has the request, and has not answered it with a failure. */
  #isAccepted = false

  /** Throws `model-request-invalid` if the target's API cannot express the request. */
  constructor(call: Call, target: Target) {
    this.target = target
    this.#call = call
    const avoidsResponses = call.mode === 'native' && call.clock.now() < (target.lacksResponsesUntilMs ?? 0)
    this.#request = this.#translate(avoidsResponses ? undefined : call.mode)
    this.service = requestedService(this.#request.body, target.provider)
    const { tokens, source } = call.limit
    if (call.mode === 'compact') return
    if (source === 'set') this.#limit = tokens
    else if (source === 'budget' || this.#request.api === 'messages')
      this.#limit = Math.min(tokens, target.outputTokensMax ?? Infinity)
  }

  /** As reported by the provider, or else estimated at three bytes per token. */
  get tokens(): Tokens {
    const { bound } = this.#call
    if (this.#reported.output === undefined) this.#measure()
    return {
      input: Math.ceil(bound.input / 3),
      output: Math.min(bound.output, Math.ceil(this.#outputBytes / 3) + this.#unseenTokens),
      ...this.#reported,
    }
  }

  /** A provider bills a request that times out, is cancelled or breaks off, and does not bill one that it fails. */
  get isBilled(): boolean {
    return this.#isAccepted || this.hasOutput || this.#reported.input !== undefined
  }

  get isEstimate(): boolean {
    const { input, output } = this.#reported
    return input === undefined || (output === undefined && this.#call.api !== 'embeddings')
  }

  /** Throws `model-response-unknown` if the request uses an object of another tenant. */
  async checkOwnership(): Promise<void> {
    await this.#call.ownership?.check(this.#request)
  }

  /** Returns the response body, or the last frames of a stream. */
  async run(): Promise<string> {
    const { body, clock, signal } = this.#call
    const cancel = () => this.#cancel()
    signal.throwIfAborted()
    signal.addEventListener('abort', cancel)
    const stream = body.stream ? new KeptAliveStream(clock, (text) => this.#write(text)) : undefined
    try {
      const text = await this.#exchange(stream)
      const { output = 0, reasoning = 0 } = this.#reported
      const peak = this.target.peakTokens
      this.target.peakTokens = {
        output: Math.max(output, Math.floor((peak?.output ?? 0) * peakDecay)),
        reasoning: Math.max(reasoning, Math.floor((peak?.reasoning ?? 0) * peakDecay)),
      }
      return text
    } catch (error) {
      if (this.#isAccepted) this.#unseenTokens = this.#estimateUnseen()
      throw this.#failure ?? error
    } finally {
      signal.removeEventListener('abort', cancel)
      this.#usageTimer?.cancel()
      await stream?.close()
    }
  }

  #translate(mode: Mode): ProviderRequest {
    const { api, body, toolCallsMax } = this.#call
    return providerRequest(
      api,
      mode === 'compact' ? body : withToolLimit(api, body, toolCallsMax),
      this.target,
      mode,
    )
  }

  /** Servers and proxies of the type `openai` may have only `/chat/completions`. An explicit `responses` is believed. */
  #mayFallBack(status: number | undefined): boolean {
    const isAssumed = this.#call.mode === 'native' && this.target.provider.config.responses === undefined
    return isAssumed && this.#request.api === 'responses' && missingRouteStatuses.has(status)
  }

  /** Stops a provider that is still writing. One that may have finished gets time to report its usage. */
  #cancel(): void {
    if (this.#progress === 'writing') this.#upstream.abort()
    else this.#usageTimer ??= this.#call.clock.after(usageWaitMsMax, () => this.#upstream.abort())
  }

  /** The output that an unfinished attempt is billed for but has not shown, such as its reasoning. */
  #estimateUnseen(): number {
    const { body, hasBudget, signal } = this.#call
    // The whole answer has arrived.
    if (!body.stream && this.#outputBytes > 0) return 0
    const peak = this.target.peakTokens
    if (asksForReasoning(body) && !peak?.reasoning) return typicalOutputTokens
    const hasClientLeft = signal.aborted && !Fault.is(signal.reason)
    if (peak) return hasClientLeft && !body.stream ? peak.output : peak.reasoning
    // A client that cancels every request must not get around its budget.
    return hasBudget && hasClientLeft ? typicalOutputTokens : 0
  }

  async #exchange(stream: KeptAliveStream | undefined): Promise<string> {
    const { api, body: request, redaction } = this.#call
    const response = await this.#post()
    const { translations } = this.#request
    if (stream) return this.#relay(response, stream)
    this.#progress = 'stopped'
    const text = await readBody(response)
    this.#isAccepted = false
    let body = parseResponse(text) as Json
    const result = isObject(body) ? body[resultFields[this.#request.api]] : undefined
    if (isObject(body)) this.#count(body)
    if (!Array.isArray(result) || (this.#request.api === 'chat' && result.length === 0))
      throw badResponse('it has no result')
    if (body['status'] === 'failed') throw providerFault(undefined, this.target.provider.hideKey(text))
    this.#isAccepted = true
    this.#outputBytes = text.length
    this.#observe(body)
    if (this.#isCutByBudget) throw budgetEnded(this.#call.limit.tokens)
    await this.#call.ownership?.record(this.#request, [body])
    if (redaction && api !== 'embeddings') body = redaction.restore(body)
    for (const translation of translations)
      body = translation.response(body, this.tokens, request, this.#call.clock.wall())
    if (api === 'responses') this.response = body
    return redaction || translations.length > 0 ? JSON.stringify(body) : text
  }

  #measure(): void {
    this.#outputBytes += outputBytesOf(this.#unmeasured)
    this.#unmeasured = ''
  }

  async #post(): Promise<ProviderResponse> {
    const { provider, health, refusals } = this.target
    const { signal } = this.#upstream
    const { beta, mode, clock } = this.#call
    let request = refusals.avoid(this.#request.body, this.#request.api === 'messages')
    for (let tries = 1; ; tries++) {
      const startedMs = this.#call.clock.now()
      const body = withOutputLimit({ ...this.#request, body: request }, this.target, this.#limit)
      const response = await provider
        .post(
          mode === 'compact' ? mode : this.#request.api,
          body,
          signal,
          beta,
          () => (this.#isAccepted = true),
        )
        .catch((error: unknown) => {
          // A fault says that the gateway gave up. Anything else is the provider's connection failing.
          this.#isAccepted &&= Fault.is(error)
          throw error
        })
      this.#isAccepted = response.statusCode === 200
      this.#call.onHeaders(response.headers)
      if (response.statusCode === 200) {
        // Only this success shows that the route was missing, and not the model.
        if (this.#hasFallenBack) this.target.lacksResponsesUntilMs = clock.now() + responsesRecheckMs
        health.latencyMs +=
          (this.#call.clock.now() - startedMs - health.latencyMs) * (health.latencyMs === 0 ? 1 : 0.2)
        return response
      }
      const text = provider.hideKey(await readBody(response))
      if (this.#mayFallBack(response.statusCode)) {
        this.#hasFallenBack = true
        this.#request = this.#translate(undefined)
        return await this.#post()
      }
      const fault = providerFault(
        response.statusCode ?? 502,
        text,
        response.headers['retry-after'],
        clock.wall(),
      )
      if (tries === triesMax || response.statusCode !== 400) throw fault
      if (this.#fitLimit(fault.message)) continue
      const error = fault.details?.['providerError'] as Json | undefined
      const corrected = refusals.correct(request, String(error?.['message']))
      if (!corrected) throw fault
      request = corrected
    }
  }

  /** Corrects a limit that the gateway chose, if the provider says that the model cannot write that much. */
  #fitLimit(error: string): boolean {
    if (this.#limit === undefined || this.#call.limit.source === 'set') return false
    if (!/max_(\w+_)?tokens|in the completion/.test(error)) return false
    if (this.#request.api !== 'messages') {
      if (!/too large|at most|maximum|exceed|less than|range/i.test(error)) return false
      this.#limit = undefined
      return true
    }
    const [, input, maximum] = /(?:(\d+) \+ )?\d+ > (\d+)/.exec(error) ?? []
    const limit = Number(maximum) - Number(input ?? 0)
    if (!(limit > 0 && limit < this.#limit)) return false
    if (input === undefined) this.target.outputTokensMax = limit
    this.#limit = limit
    return true
  }

  /** Reads what a response or an event says about the cost. */
  #count(event: StreamEvent): void {
    const body = event.response ?? event
    const usage = event.message?.usage ?? body.usage
    readUsage(usage, this.#reported)
    readService(body, usage, this.service)
    // The first Messages event has only a placeholder for the output count.
    if (event.type === 'message_start') delete this.#reported.output
  }

  /** Reads the stop reason of a response or an event. */
  #observe(event: StreamEvent): void {
    const body = event.response ?? event
    if (this.#request.api === 'messages') checkStopReason(event)
    else checkFinished(event)
    if (this.#request.translations.length > 0) normalizeChat(event)
    const { source, tokens } = this.#call.limit
    if (source !== 'budget' || this.#limit !== tokens) return
    this.#isCutByBudget ||=
      (event.delta ?? event).stop_reason === 'max_tokens' ||
      body.incomplete_details?.reason === 'max_output_tokens' ||
      (event.choices ?? []).some((choice) => choice.finish_reason === 'length')
  }

  /** Follows a stream towards its end. */
  #advance(event: StreamEvent | string): void {
    if (this.#progress === 'stopped') return
    if (typeof event === 'string') {
      if (this.#progress === 'part-ended' && outputBytesOf(event) > 0) this.#progress = 'writing'
    } else if (hasStopReason(event)) this.#progress = 'stopped'
    else if (endsPart(event)) this.#progress = 'part-ended'
    else if (event.type !== 'message_delta' && hasContent(event)) this.#progress = 'writing'
  }

  async #write(text: string): Promise<void> {
    try {
      await this.#call.write(text)
    } catch (error) {
      if (!this.#call.signal.aborted) throw error
    }
  }

  async #relay(response: ProviderResponse, stream: KeptAliveStream): Promise<string> {
    const { api, body, redaction, signal } = this.#call
    const encoders = this.#request.translations.map((translation) =>
      translation.stream(body, this.#call.clock.wall()),
    )
    const keepsFrames = encoders.length === 0 && !redaction
    if (encoders.length === 0) encoders.push(passThrough(body.stream_options?.include_usage === true))
    if (redaction) encoders.unshift(redaction.restoreStream())
    const encoder = encoders.reduce(pipe)
    const faultOf = (error: string, unread: readonly (StreamEvent | string)[]) => {
      this.#isAccepted = false
      for (const event of unread) if (typeof event !== 'string') this.#count(event)
      return providerFault(undefined, this.target.provider.hideKey(error))
    }
    let unsent = ''
    let hasBegun = false
    stream.begin()
    for await (const events of readEvents(response, faultOf, keepsFrames)) {
      for (const event of events) {
        this.#advance(event)
        if (typeof event === 'string') {
          if (this.#unmeasured.length > unmeasuredLength) this.#measure()
          this.#unmeasured += event
          unsent += event
          continue
        }
        this.#count(event)
        try {
          this.#observe(event)
        } catch (error) {
          if (!Fault.is(error)) throw error
          this.#failure ??= error
        }
        const delta = event.delta ?? event.choices?.[0]?.delta
        const content =
          typeof delta === 'string' ? delta : (event.delta?.text ?? event.choices?.[0]?.delta?.content)
        if (delta)
          this.#outputBytes += Buffer.byteLength(
            typeof content === 'string' ? content : JSON.stringify(delta),
          )
        hasBegun ||= hasContent(event)
        if (this.#isCutByBudget || this.#failure) continue
        for (const encoded of encoder.event(event)) unsent += frame(encoded)
      }
      if (signal.aborted || this.#failure) {
        this.#cancel()
        continue
      }
      await this.#call.ownership?.record(this.#request, events)
      // The opening events wait for the first content, so that another target can still take over.
      if (hasBegun && unsent !== '') {
        this.hasOutput = true
        await stream.write(unsent)
        unsent = ''
      }
    }
    if (this.#failure) throw this.#failure
    if (this.#isCutByBudget) throw budgetEnded(this.#call.limit.tokens)
    const last = encoder.end(this.tokens)
    this.response = last.at(-1)?.response
    return unsent + last.map(frame).join('') + (api === 'chat' ? doneFrame : '')
  }
}
