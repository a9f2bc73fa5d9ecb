// The path of a request: validate, redact, reserve, look in the cache, call a provider, settle.
import { Fault } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { ResponseCache, cachedResponseLengthMax } from './cache/response-cache.ts'
import { modelRequestMsMax, nanosPerUsd } from './keys/accounting.ts'
import { Bill } from './keys/bill.ts'
import { KeyClient } from './keys/key-client.ts'
import { keyStorePath } from './keys/key-store.ts'
import { badResponse } from './protocol/errors.ts'
import { checkBounded, complexityOf, measureRequest, parseRequest, userOf } from './protocol/request.ts'
import { typicalOutputTokens } from './providers/attempt.ts'
import { countTokens } from './providers/count-tokens.ts'
import { callWithFallback } from './providers/fallback.ts'
import { orderTargets } from './providers/routing.ts'
import { ResponseRecorder } from './responses/response-recorder.ts'
import { ResponseStore } from './responses/response-store.ts'
import { RouteTable } from './settings/route-table.ts'
import { Statistics } from './statistics.ts'
import type { AppContext } from 'troupe'
import type { GatewayConfig } from './config.ts'
import type { KeyPolicy } from './keys/accounting.ts'
import type { keyStore } from './keys/key-store.ts'
import type { Redaction } from './protocol/redact.ts'
import type { Api, RequestBody } from './protocol/types.ts'
import type { Call } from './providers/attempt.ts'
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
  readonly mode?: Call['mode']
  readonly user?: string | undefined
  readonly skipsCache?: boolean | undefined
  readonly complexity?: string | undefined
  readonly beta?: string | undefined
  readonly costUsdMax?: number | undefined
  write?(text: string, record: RequestRecord): Promise<unknown> | undefined
  readonly onHeaders?: Call['onHeaders']
  /** Gets the final record, also of a request that failed. */
  onEnd?(record: RequestRecord): void
}

type Host = Pick<AppContext<GatewayConfig>, 'config' | 'node' | 'ref' | 'log' | 'signal' | 'clock'>

export class Gateway {
  readonly clock: Host['clock']
  readonly table: RouteTable
  readonly keys: KeyClient
  readonly cache: ResponseCache
  readonly responses: ResponseStore
  readonly statistics: Statistics = new Statistics()
  readonly #host: Host
  /** The requests in progress, each with a promise of its end. */
  readonly #active = new Map<AbortController, Promise<void>>()
  #redactionKey: string | undefined

  constructor(host: Host) {
    this.#host = host
    this.table = new RouteTable(host)
    this.keys = new KeyClient(
      host.ref<typeof keyStore>(keyStorePath),
      host.node.name,
      host.log,
      host.signal,
      host.clock,
    )
    this.clock = host.clock
    this.cache = new ResponseCache(host.clock, host.config.cache)
    this.responses = new ResponseStore(
      host.node,
      this.keys,
      { isEnforced: () => this.table.enforcesOwners, warn: (message) => host.log.warn(message) },
      host.config.responseTtlMs,
    )
  }

  get routes(): ReadonlyMap<string, Route> {
    return this.table.routes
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
        : `Add a provider on the gateway's page, or with: --set 'gateway.providers={"local":{"url":"http://localhost:11434/v1","models":["qwen3"]}}'`,
      details: { status: 404 },
    })
  }

  /** `text` is the response body, or the part of a stream that was not passed to `write`. */
  async handle(request: GatewayRequest): Promise<{ text: string; record: RequestRecord }> {
    const { key, controller } = request
    const body = parseRequest(request.api, request.body)
    if (!this.table.isLoaded) await this.table.load()
    const route = this.routeOf(body.model, key)
    if (this.#host.signal.aborted) throw stopping()
    if (this.#active.size >= modelRequestsMax)
      throw new Fault('gateway-full', `The node has ${modelRequestsMax} requests in progress`, {
        hint: 'Retry, or add nodes.',
        details: { status: 429 },
      })
    const record: RequestRecord = {
      atMs: this.clock.wall(),
      key: key.name,
      model: body.model,
      provider: '',
      cache: 'miss',
      outcome: 'ok',
      latencyMs: 0,
      tokens: 0,
      costUsd: 0,
    }
    const startedMs = this.clock.now()
    const deadline = this.clock.after(modelRequestMsMax, () =>
      controller.abort(badResponse(`it took over ${modelRequestMsMax} ms`, { isTimeout: true })),
    )
    const ended = Promise.withResolvers<void>()
    this.#active.set(controller, ended.promise)
    try {
      return { text: await this.#respond(request, body, route, record), record }
    } catch (thrown) {
      // A wait that the gateway has aborted throws an error without the reason.
      const error: unknown = Fault.is(controller.signal.reason) ? controller.signal.reason : thrown
      if (Fault.is(error)) record.outcome = error.code
      else record.outcome = controller.signal.aborted ? 'cancelled' : 'gateway-failed'
      throw error
    } finally {
      this.#active.delete(controller)
      ended.resolve()
      deadline.cancel()
      record.latencyMs = this.clock.now() - startedMs
      this.statistics.add(record)
      request.onEnd?.(record)
    }
  }

  /** Checks a key's revocation and rate limit for a request that costs nothing. */
  async admit(key: KeyPolicy): Promise<KeyPolicy> {
    if (!this.table.isLoaded) await this.table.load()
    this.keys.settle((await this.keys.reserve(key.name, 0)).id, 0, 0)
    return key
  }

  async count({ api, key, beta, controller, body: given }: GatewayRequest): ReturnType<typeof countTokens> {
    let body = parseRequest(api, given)
    const route = this.routeOf(body.model, await this.admit(key))
    if (api === 'responses') body = (await this.responses.expand(body, key.tenant, route)).body
    const { inputBound } = measureRequest(body)
    if (key.redact || this.#host.config.redact) body = (await this.#redact(body, key.tenant)).body
    const targets = orderTargets(route, complexityOf(body, inputBound), { input: inputBound, output: 0 })
    const ownership = this.responses.ownership(key.tenant, true)
    return countTokens({ api, body, beta, ownership, signal: controller.signal }, targets)
  }

  /** Ends the requests in progress, and charges what they have used. */
  async stop(): Promise<void> {
    for (const controller of this.#active.keys()) controller.abort(stopping())
    await Promise.all(this.#active.values())
    for (const { targets } of this.routes.values()) for (const { provider } of targets) provider.close()
    await this.keys.close()
  }

  async #respond(
    request: GatewayRequest,
    given: RequestBody,
    route: Route,
    record: RequestRecord,
  ): Promise<string> {
    const { api, key, beta, mode, user = userOf(given), costUsdMax = Infinity } = request
    const { signal } = request.controller
    const expanded = api === 'responses' ? await this.responses.expand(given, key.tenant, route) : undefined
    const original = expanded?.body ?? given
    // Measuring comes first, because it refuses a request that is nested too deeply.
    let size = measureRequest(original)
    const redaction =
      key.redact || this.#host.config.redact ? await this.#redact(original, key.tenant) : undefined
    const body = redaction?.body ?? original
    if (redaction) size = measureRequest(body)
    const complexity = request.complexity ?? complexityOf(body, size.inputBound)
    const scope = [key.tenant, api, complexity, beta]
    const cacheKey = isCacheable(request, body) ? this.cache.keyOf(scope, body) : undefined
    const exact = cacheKey === undefined ? undefined : this.cache.get(cacheKey)
    const bill = new Bill(
      this.keys,
      { api, body, route, user, size: { ...size, cachesPrefix: mode === 'native' }, costUsdMax, signal },
      record,
    )
    const { bound, limit, toolCallsMax } = await bill.reserve(exact !== undefined)
    try {
      if (bill.hasBudget) checkBounded(body)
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
      const recorder =
        expanded && given['store'] !== false && mode !== 'compact'
          ? new ResponseRecorder(this.responses, expanded, key.tenant, this.#host)
          : undefined
      const write = (text: string) => {
        if (copy !== undefined) copy = copy.length > cachedResponseLengthMax ? undefined : copy + text
        return request.write?.(text, record)
      }
      const call: Call = {
        api,
        body,
        beta,
        bound,
        limit,
        toolCallsMax,
        write: recorder ? (frames) => recorder.relay(frames, write) : write,
        signal,
        mode,
        clock: this.clock,
        keyName: key.name,
        hasBudget: bill.hasBudget,
        redaction: redaction?.isEmpty ? undefined : redaction,
        ownership: this.responses.ownership(key.tenant),
        onHeaders: (headers) => request.onHeaders?.(headers),
      }
      const text = await callWithFallback(
        call,
        orderTargets(route, complexity, { ...bound, output: Math.min(bound.output, typicalOutputTokens) }),
        bill,
      ).catch(async (error: unknown) => {
        await recorder?.end(bill.attempt)
        throw error
      })
      await recorder?.end(bill.attempt)
      if (cacheKey && copy !== undefined)
        this.cache.put(cacheKey, { text: copy + text, costUsd: bill.attemptCost / nanosPerUsd, semantic })
      return text
    } finally {
      bill.settle()
      // Otherwise a crash after the reply would replace the known cost with an estimate. An exact hit reserves nothing.
      if (exact === undefined) await this.keys.stored()
    }
  }

  async #redact(body: RequestBody, tenant: string): Promise<Redaction> {
    const { Redaction } = await import('./protocol/redact.ts')
    this.#redactionKey ??= clusterKey(this.#host.node).original.derive('gateway redaction').toString('hex')
    return new Redaction(body, this.#redactionKey + tenant)
  }
}

function stopping(): Fault {
  return new Fault('gateway-unavailable', 'The gateway is stopping on this node', {
    hint: 'Discard any partial output and retry.',
  })
}

/** A response of the Responses API has its own id and stored state, so it is never replayed. */
function isCacheable({ api, key, skipsCache }: GatewayRequest, body: RequestBody): boolean {
  if (key.cache === 'off' || skipsCache || api === 'responses') return false
  return key.cache !== 'exact' || api === 'embeddings' || body['temperature'] === 0
}
