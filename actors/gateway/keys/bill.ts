// The reservations and charges of one request. Each attempt that a provider bills has its own reservation.
import { Fault } from 'troupe'
import { thinkingTokensOf } from '../protocol/request.ts'
import { typicalOutputTokens } from '../providers/attempt.ts'
import { costOf, highestFee, highestRates, isPriced, unpricedOption } from '../providers/prices.ts'
import { nanosPerUsd } from './accounting.ts'
import { extraPassesOf, serverToolsOf } from '../providers/server-work.ts'
import type { RequestSize } from '../protocol/request.ts'
import type { Api, RequestBody } from '../protocol/types.ts'
import type { Allowance, Attempt } from '../providers/attempt.ts'
import type { Route } from '../providers/routing.ts'
import type { RequestRecord } from '../statistics.ts'
import type { KeyClient } from './key-client.ts'

/** The output that the gateway reserves for a request without a limit. */
const outputTokensDefault = 128_000
/** The lowest output limit that all providers accept. */
const outputTokensFloor = 16
/** The calls that a gateway key with a budget gets of a server tool without a limit. */
const serverToolCallsDefault = 25
/** Assumed of the input that a provider adds to each further pass, such as search results or a summary. */
const addedInputTokens = 32_000

interface BilledRequest {
  readonly api: Api
  readonly body: RequestBody
  readonly user: string | undefined
  readonly route: Route
  readonly size: RequestSize
  readonly costUsdMax: number
  readonly signal: AbortSignal
}

export class Bill {
  /** The latest attempt under the open reservation. */
  attempt: Attempt | undefined
  hasBudget = false
  readonly #keys: KeyClient
  readonly #request: BilledRequest
  readonly #record: RequestRecord
  #reservationId: number | undefined
  #spent = 0

  constructor(keys: KeyClient, request: BilledRequest, record: RequestRecord) {
    this.#keys = keys
    this.#request = request
    this.#record = record
  }

  /** Of the latest attempt, in nanodollars. */
  get attemptCost(): number {
    const { attempt } = this
    return attempt?.isBilled ? costOf(attempt.target, attempt.tokens, attempt.service) : 0
  }

  begin(attempt: Attempt): void {
    this.attempt = attempt
    this.#record.provider = attempt.target.provider.name
  }

  /**
   * Settles the open reservation, if any, and reserves for the next attempt. A request without an output limit gets
   * one only if the money that is left requires it. Under a budget, server tools without a limit always get one.
   */
  async reserve(isFree = false): Promise<Allowance> {
    const { api, body, route, size, signal } = this.#request
    const isRepeat = this.#reservationId !== undefined
    this.settle()
    const costUsdMax = this.#request.costUsdMax - this.#spent / nanosPerUsd
    const asked = body.max_completion_tokens ?? body.max_tokens ?? body.max_output_tokens ?? undefined
    const fixed = asked ?? route.outputTokens
    const choices = api === 'embeddings' ? 0 : (body.n ?? 1)
    const tools = serverToolsOf(api, body)
    const extra = extraPassesOf(body, size.inputBound)
    /** `calls` is for each group of tools that has no limit. */
    const costsAt = (calls: number) => {
      let inputBound = size.inputBound + extra.input + extra.passes * addedInputTokens
      let fees = 0
      for (const { names, callsMax = calls } of tools) {
        inputBound += callsMax * (size.inputBound + addedInputTokens)
        fees += callsMax * highestFee(route.targets, names)
      }
      const rates = highestRates(route.targets, { ...size, inputBound }, body)
      return { base: fees + inputBound * rates.input, perToken: (1 + extra.passes) * choices * rates.output }
    }
    const isOpen = tools.some(({ callsMax }) => callsMax === undefined)
    let calls = isOpen ? serverToolCallsDefault : 1
    const least = costsAt(1)
    let costs = isOpen ? costsAt(calls) : least
    const costAt = (tokens: number, { base, perToken } = least) =>
      isFree ? 0 : Math.round(base + tokens * perToken)
    const needed = costAt(fixed ?? outputTokensFloor + thinkingTokensOf(body))
    checkCost(needed / nanosPerUsd, costUsdMax)
    const full = costAt(fixed ?? outputTokensDefault, costs)
    const wanted = Math.max(needed, Math.min(full, Math.floor(costUsdMax * nanosPerUsd)))
    const option = unpricedOption(route.targets, body)
    const hasPrice = option === undefined && route.targets.every(({ price }) => price)
    const { id, hasBudget, amount } = await this.#keys.reserve(this.#record.key, hasPrice ? wanted : null, {
      needed,
      model: body.model,
      estimate: costAt(fixed ?? typicalOutputTokens),
      unpricedOption: option,
      isRepeat,
      user: this.#request.user,
      signal,
    })
    this.#reservationId = id
    this.hasBudget = hasBudget
    const isSet = asked !== undefined || (fixed !== undefined && (hasBudget || costUsdMax < Infinity))
    const granted = hasPrice ? amount : wanted
    // Calls give way until an answer of typical length fits.
    const answerTokens = fixed ?? typicalOutputTokens + thinkingTokensOf(body)
    while (calls > 1 && costAt(answerTokens, costs) > granted) costs = costsAt(--calls)
    const limit: Allowance['limit'] =
      granted < costAt(fixed ?? outputTokensDefault, costs)
        ? { tokens: Math.floor((granted - costAt(0, costs)) / costs.perToken), source: 'budget' }
        : { tokens: fixed ?? outputTokensDefault, source: isSet ? 'set' : 'assumed' }
    const toolCallsMax = isOpen && hasBudget ? calls : undefined
    return { limit, toolCallsMax, bound: { input: size.inputBound, output: limit.tokens * choices } }
  }

  /** Replaces the open reservation with the cost of its attempt, and adds that to the request's record. */
  settle(): void {
    const { attempt, attemptCost: amount } = this
    const [id, record] = [this.#reservationId, this.#record]
    if (id === undefined) return
    this.#reservationId = undefined
    this.attempt = undefined
    if (!attempt?.isBilled) {
      record.provider = ''
      this.#keys.settle(id, 0, 0, record.cache === 'miss' ? undefined : ['', 0, false])
      return
    }
    const { target, tokens, service } = attempt
    const isEstimate = attempt.isEstimate || !isPriced(target, tokens.input, service)
    this.#spent += amount
    record.costUsd = this.#spent / nanosPerUsd
    record.tokens += tokens.input + tokens.output
    if (isEstimate) record.isEstimate = true
    this.#keys.settle(id, amount, tokens.input + tokens.output, [record.provider, tokens.input, isEstimate])
  }
}

function checkCost(boundUsd: number, limitUsd: number): void {
  if (boundUsd <= limitUsd) return
  throw new Fault('model-spend-exceeded', `The model call can cost $${boundUsd}, and $${limitUsd} is left`, {
    hint: 'Raise the spend limit, or lower the output limit.',
  })
}
