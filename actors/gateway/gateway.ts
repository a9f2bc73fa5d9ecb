// The path of a request: validate, redact, reserve, look in the cache, call a provider, settle.
import { Fault } from 'troupe'
import { clusterKey, vault } from 'troupe/identity'
import { ResponseCache, cachedResponseLengthMax } from './cache/response-cache.ts'
import { modelRequestMsMax, nanosPerUsd } from './keys/accounting.ts'
import { KeyClient } from './keys/key-client.ts'
import { keyStorePath } from './keys/key-store.ts'
import { badResponse } from './protocol/errors.ts'
import { complexityOf, inputTokenBound, parseRequest } from './protocol/request.ts'
import { callWithFallback } from './providers/fallback.ts'
import { buildRoutes, costOf, orderTargets } from './providers/routing.ts'
import { Statistics } from './statistics.ts'
import type { AppContext } from 'troupe'
import type { GatewayConfig } from './config.ts'
import type { KeyPolicy } from './keys/accounting.ts'
import type { keyStore } from './keys/key-store.ts'
import type { Api, RequestBody } from './protocol/types.ts'
import type { Attempt } from './providers/attempt.ts'
import type { Route } from './providers/routing.ts'
import type { RequestRecord } from './statistics.ts'

/** Concurrent gateway requests on one node. */
const modelRequestsMax = 10_000

export interface GatewayRequest {
  readonly api: Api
  readonly body: unknown
  readonly key: KeyPolicy
  /** The caller aborts it to cancel, and the gateway aborts it at the deadline. */
  readonly controller: AbortController
  readonly skipsCache?: boolean | undefined
  readonly complexity?: string | undefined
  readonly beta?: string | undefined
  readonly costUsdMax?: number | undefined
  write?(text: string, record: RequestRecord): Promise<unknown> | undefined
}

type Host = Pick<AppContext<GatewayConfig>, 'config' | 'node' | 'ref' | 'log' | 'signal'>

export class Gateway {
  readonly routes: ReadonlyMap<string, Route>
  readonly keys: KeyClient
  readonly cache: ResponseCache
  readonly statistics: Statistics = new Statistics()
  readonly #host: Host
  #active = 0
  #redactionKey: string | undefined

  constructor(host: Host) {
    this.#host = host
    this.routes = buildRoutes(host.config, (name) => vault(host.node).get(name))
    this.keys = new KeyClient(host.ref<typeof keyStore>(keyStorePath), host.log, host.signal)
    this.cache = new ResponseCache(host.config.cache)
  }

  modelsOf({ models }: KeyPolicy): string[] {
    return [...this.routes.keys()].filter((model) => models.length === 0 || models.includes(model))
  }

  routeOf(model: string, key: KeyPolicy): Route {
    const route = this.routes.get(model)
    if (route && (key.models.length === 0 || key.models.includes(model))) return route
    const models = this.modelsOf(key).join(', ')
    throw new Fault('model-unknown', `The model "${model.slice(0, 100)}" is not configured for this key`, {
      hint: models
        ? `Use one of: ${models}.`
        : `Add a provider, for example: --set 'gateway.providers={"local":{"url":"http://localhost:11434/v1","models":["qwen3"]}}'`,
      details: { status: 404 },
    })
  }

  /** `text` is the response body, or the part of a stream that was not passed to `write`. */
  async handle(request: GatewayRequest): Promise<{ text: string; record: RequestRecord }> {
    const { key, controller } = request
    const body = parseRequest(request.api, request.body)
    const route = this.routeOf(body.model, key)
    if (this.#active >= modelRequestsMax)
      throw new Fault('gateway-full', `The node has ${modelRequestsMax} requests in progress`, {
        hint: 'Retry, or add nodes.',
        details: { status: 429 },
      })
    const record: RequestRecord = {
      atMs: Date.now(),
      key: key.name,
      model: body.model,
      provider: '',
      cache: 'miss',
      outcome: 'ok',
      latencyMs: 0,
      tokens: 0,
      costUsd: 0,
    }
    const startedMs = performance.now()
    const deadline = setTimeout(
      () => controller.abort(badResponse(`it took over ${modelRequestMsMax} ms`)),
      modelRequestMsMax,
    )
    this.#active++
    try {
      return { text: await this.#respond(request, body, route, record), record }
    } catch (error) {
      if (Fault.is(error)) record.outcome = error.code
      else record.outcome = controller.signal.aborted ? 'cancelled' : 'gateway-failed'
      throw error
    } finally {
      this.#active--
      clearTimeout(deadline)
      record.latencyMs = performance.now() - startedMs
      this.statistics.add(record)
    }
  }

  async stop(): Promise<void> {
    for (const { targets } of this.routes.values()) for (const { provider } of targets) provider.close()
    await this.keys.flush()
  }

  async #respond(
    request: GatewayRequest,
    body: RequestBody,
    route: Route,
    record: RequestRecord,
  ): Promise<string> {
    const { api, key, beta } = request
    const outputLimit = body.max_completion_tokens ?? body.max_tokens ?? route.outputTokens
    const bound = {
      input: inputTokenBound(body),
      output: api === 'embeddings' ? 0 : outputLimit * (body.n ?? 1),
    }
    if (key.redact || this.#host.config.redact) {
      body = await this.#redact(body, key.tenant)
      bound.input = inputTokenBound(body)
    }
    const complexity = request.complexity ?? complexityOf(body, bound.input)
    const scope = [key.tenant, api, complexity, beta]
    const cacheKey = key.cache === 'off' || request.skipsCache ? undefined : this.cache.keyOf(scope, body)
    const exact = cacheKey === undefined ? undefined : this.cache.get(cacheKey)
    const costBound = exact ? 0 : Math.max(...route.targets.map((target) => costOf(target, bound)))
    checkCost(costBound / nanosPerUsd, request.costUsdMax)
    const { id, hasBudget } = await this.keys.reserve(
      key.name,
      route.targets.every(({ price }) => price) ? costBound : null,
    )
    let charged: Attempt | undefined
    const cost = () => (charged ? costOf(charged.target, charged.tokens) : 0)
    try {
      const semantic =
        cacheKey && !exact && key.cache === 'semantic'
          ? await this.cache.semanticKeyOf(scope, body)
          : undefined
      const hit = exact ?? (semantic && this.cache.nearest(semantic))
      if (hit) {
        record.cache = exact ? 'exact' : 'semantic'
        this.statistics.totals.savedUsd += hit.costUsd
        return hit.text
      }
      let copy = cacheKey === undefined ? undefined : ''
      const write = (text: string) => {
        if (copy !== undefined) copy = copy.length > cachedResponseLengthMax ? undefined : copy + text
        return request.write?.(text, record)
      }
      const call = { api, body, beta, bound, hasBudget, write, signal: request.controller.signal }
      const text = await callWithFallback(call, orderTargets(route, complexity, bound), (attempt) => {
        charged = attempt
        record.provider = attempt?.target.provider.name ?? ''
      })
      if (cacheKey && copy !== undefined)
        this.cache.put(cacheKey, { text: copy + text, costUsd: cost() / nanosPerUsd, semantic })
      return text
    } finally {
      record.costUsd = cost() / nanosPerUsd
      record.tokens = charged ? charged.tokens.input + charged.tokens.output : 0
      this.keys.settle(id, cost(), record.tokens)
    }
  }

  async #redact(body: RequestBody, tenant: string): Promise<RequestBody> {
    const { redactRequest } = await import('./protocol/redact.ts')
    this.#redactionKey ??= clusterKey(this.#host.node).derive('gateway redaction').toString('hex')
    return redactRequest(body, this.#redactionKey + tenant)
  }
}

function checkCost(boundUsd: number, limitUsd = Infinity): void {
  if (boundUsd <= limitUsd) return
  throw new Fault('model-spend-exceeded', `The model call can cost $${boundUsd}, and $${limitUsd} is left`, {
    hint: 'Raise the spend limit, or lower the output limit.',
  })
}
