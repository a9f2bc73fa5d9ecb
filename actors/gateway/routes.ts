// The OpenAI and Anthropic HTTP endpoints.
import { isUtf8 } from 'node:buffer'
import { once } from 'node:events'
import { Fault } from 'troupe'
import { errorBody, invalidRequest, statusOf } from './protocol/errors.ts'
import { frame } from './protocol/events.ts'
import { parseJson } from './protocol/json.ts'
import { modelBodyBytesMax } from './protocol/request.ts'
import { apiPaths } from './providers/provider.ts'
import type { ProviderHeaders } from './providers/provider.ts'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Gateway, GatewayRequest } from './gateway.ts'
import type { KeyPolicy } from './keys/accounting.ts'
import type { Api, RequestBody } from './protocol/types.ts'
import type { RequestRecord } from './statistics.ts'

const options = {
  config: { role: 'public', rateLimit: false },
  helmet: false,
  bodyLimit: modelBodyBytesMax,
} as const
const keyOf = (request: FastifyRequest) => request.getDecorator<KeyPolicy>('gatewayKey')
const header = (request: FastifyRequest, name: string) => request.headers[name]?.toString()

export function addRoutes(http: FastifyInstance, gateway: Gateway): void {
  http.removeContentTypeParser('application/json')
  http.addContentTypeParser(
    'application/json',
    { parseAs: 'buffer' },
    async (_: FastifyRequest, bytes: Buffer) => {
      if (!isUtf8(bytes)) throw invalidRequest('the body is not valid UTF-8')
      try {
        return bytes.length === 0 ? undefined : parseJson(bytes.toString())
      } catch {
        throw invalidRequest('the body is not valid JSON')
      }
    },
  )
  http.decorateRequest('gatewayKey', null)
  // The key is checked before the body is read.
  http.addHook('onRequest', async (request) => {
    const secret = header(request, 'x-api-key') ?? request.headers.authorization?.replace(/^bearer +/i, '')
    request.setDecorator('gatewayKey', await gateway.keys.authenticate(secret ?? ''))
  })
  http.setErrorHandler((error, request, reply) => {
    const fault = toFault(error)
    const status = statusOf(fault)
    const isAnthropic = request.url.startsWith('/v1/messages') || 'anthropic-version' in request.headers
    if (status === 429 || status === 503)
      reply.header('retry-after', Math.ceil(Number(fault.details?.['retryAfterMs']) / 1_000) || 1)
    // The official SDKs would otherwise buy the slow answer twice more.
    if (fault.details?.['isTimeout']) reply.header('x-should-retry', 'false')
    reply.code(status).send(errorBody(isAnthropic ? 'messages' : 'chat', fault))
  })
  for (const api of ['chat', 'messages', 'embeddings', 'responses'] as const)
    http.post(`/v1${apiPaths[api]}`, options, (request, reply) => proxy(gateway, api, request, reply))
  http.post(`/v1${apiPaths.compact}`, options, (request, reply) =>
    proxy(gateway, 'responses', request, reply, 'compact'),
  )

  for (const api of ['messages', 'responses'] as const) {
    http.post(`/v1${apiPaths[`${api}Count`]}`, options, async (request, reply) => {
      const { text, isEstimate } = await gateway.count(gatewayRequest(api, request, reply))
      return reply.type('application/json').header('x-troupe-estimate', isEstimate).send(text)
    })
  }

  const admit = (request: FastifyRequest) => gateway.admit(keyOf(request))
  http.get<{ Params: { id: string } }>('/v1/responses/:id', options, (request) =>
    admit(request).then(({ tenant }) => gateway.responses.get(request.params.id, tenant)),
  )
  http.delete<{ Params: { id: string } }>('/v1/responses/:id', options, (request) =>
    admit(request).then(({ tenant }) => gateway.responses.delete(request.params.id, tenant)),
  )
  http.get('/v1/models', options, (request) =>
    admit(request).then((key) => {
      const ids = gateway.modelsOf(key)
      return {
        object: 'list',
        data: ids.map(describeModel),
        has_more: false,
        first_id: ids[0] ?? null,
        last_id: ids.at(-1) ?? null,
      }
    }),
  )
  http.get<{ Params: { '*': string } }>('/v1/models/*', options, (request) =>
    admit(request).then((key) => {
      gateway.routeOf(request.params['*'], key)
      return describeModel(request.params['*'])
    }),
  )
}

/** Has the fields of both APIs. */
function describeModel(id: string): object {
  return {
    id,
    object: 'model',
    created: 0,
    owned_by: 'troupe',
    type: 'model',
    display_name: id,
    created_at: new Date(0),
  }
}

function gatewayRequest(api: Api, request: FastifyRequest, { raw }: FastifyReply): GatewayRequest {
  const controller = new AbortController()
  if (raw.destroyed) controller.abort()
  raw.on('close', () => {
    if (!raw.writableEnded) controller.abort()
  })
  return {
    api,
    controller,
    body: request.body,
    key: keyOf(request),
    skipsCache: /no-cache|no-store/.test(request.headers['cache-control'] ?? ''),
    complexity: header(request, 'x-troupe-complexity'),
    beta: header(request, 'anthropic-beta'),
  }
}

/** The provider's rate limits, and its request id under the names that both SDKs read. */
function relayedHeaders(headers: ProviderHeaders): ProviderHeaders {
  const id = headers['x-request-id'] ?? headers['request-id']
  const limits = Object.entries(headers).filter(([name]) => /^(x|anthropic)-ratelimit-/.test(name))
  return { ...Object.fromEntries(limits), ...(id && { 'x-request-id': id, 'request-id': id }) }
}

async function proxy(
  gateway: Gateway,
  api: Api,
  request: FastifyRequest,
  reply: FastifyReply,
  mode?: 'compact',
): Promise<void> {
  const { raw } = reply
  const common = gatewayRequest(api, request, reply)
  let relayed: ProviderHeaders = {}
  const start = (record: RequestRecord) => {
    if (raw.headersSent) return
    reply.hijack()
    const isStream = (request.body as RequestBody).stream
    raw.writeHead(200, {
      ...(reply.getHeaders() as Record<string, string>),
      ...relayed,
      'content-type': isStream ? 'text/event-stream' : 'application/json',
      'cache-control': 'no-store',
      'x-troupe-cache': record.cache,
      'x-troupe-provider': encodeURIComponent(record.provider),
      ...(isStream ? { 'x-accel-buffering': 'no' } : { 'x-troupe-cost-usd': record.costUsd }),
      ...(record.isEstimate && { 'x-troupe-estimate': 'true' }),
    })
  }
  try {
    const result = await gateway.handle({
      ...common,
      mode,
      onHeaders: (headers) => (relayed = relayedHeaders(headers)),
      write(text, record) {
        start(record)
        return raw.write(text) ? undefined : once(raw, 'drain', { signal: common.controller.signal })
      },
    })
    start(result.record)
    raw.end(result.text)
  } catch (error) {
    if (!raw.headersSent) {
      reply.headers(relayed)
      throw error
    }
    raw.end(frame(errorBody(api, toFault(error))))
  }
}

function toFault(error: unknown): Fault {
  const { statusCode = 500, message } = error as Error & { statusCode?: number }
  return statusCode < 500
    ? invalidRequest(message, statusCode)
    : Fault.wrap(error, 'gateway-failed', 'Cannot handle the request')
}
