// Records a server span for each HTTP request, and makes it the parent of the request's messages.
import { preciseNow, randomHex } from '../../commands/admin/tracing/span-recorder.ts'
import { parseTraceParent, traceMetadata } from '../../commands/admin/tracing/trace-context.ts'
import type { FastifyInstance } from 'fastify'

export interface ServerSpan {
  readonly traceId: string
  readonly id: string
  readonly parentId: string
  readonly traceState: string | undefined
  readonly method: string
  /** The route's pattern. A URL may contain a login code or a user's data. */
  readonly route: string | undefined
  readonly scheme: string
  /** Undefined if the client left before the response. */
  readonly status: number | undefined
  readonly startMs: number
  readonly tookMs: number
}

export function addServerSpans(
  http: FastifyInstance,
  sampleRatio: number,
  record: (span: ServerSpan) => void,
): void {
  http.addHook('onRequest', ({ headers, method, protocol: scheme, routeOptions }, { raw }, proceed) => {
    const parent = parseTraceParent(headers['traceparent'])
    const { traceId = randomHex(32), parentId = '', isSampled = Math.random() < sampleRatio } = parent ?? {}
    if (parent !== undefined && !isSampled) return proceed()
    const traceState = traceMetadata(headers)['tracestate']
    const [id, startMs] = [randomHex(16), preciseNow()]
    headers['traceparent'] = `00-${traceId}-${id}-${isSampled ? '01' : '00'}`
    headers['tracestate'] = traceState
    if (!isSampled) return proceed()
    const span = { traceId, id, parentId, traceState, method, route: routeOptions.url, scheme, startMs }
    raw.once('close', () =>
      record({
        ...span,
        status: raw.headersSent ? raw.statusCode : undefined,
        tookMs: preciseNow() - startMs,
      }),
    )
    return proceed()
  })
}
