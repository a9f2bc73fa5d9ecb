// Gives each request, by HTTP or socket, a server span, and makes that span the parent of all that the request causes.
import { withErrand } from '../../../runtime/cell/context.ts'
import { appTracing, inTrace } from '../../../runtime/cell/diagnostics/active-trace.ts'
import { bugIn } from '../../commands/admin/tracing/span-bug.ts'
import { preciseNow, randomHex } from '../../commands/admin/tracing/span-recorder.ts'
import { parseTraceParent, traceMetadata } from '../../commands/admin/tracing/trace-context.ts'
import type { Span } from '@opentelemetry/api'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { Errand } from '../../../runtime/cell/context.ts'
import type { Metadata } from '../../../runtime/protocol/call-message.ts'
import type { SpanBug } from '../../commands/admin/tracing/span-bug.ts'
import type { RequestTrace, RequestTraces } from '../http/http-context.ts'

type Attributes = Readonly<Record<string, string | number | undefined>>

export interface ServerSpan {
  readonly traceId: string
  readonly id: string
  readonly parentId: string
  readonly traceState: string | undefined
  readonly name: string
  readonly attributes: Attributes
  /** Undefined if the client left before the response, and for a socket. */
  readonly status: number | undefined
  readonly bug: SpanBug | undefined
  readonly startMs: number
  readonly tookMs: number
}

/** Troupe's own export. */
export interface SpanSink {
  readonly sampleRatio: number
  record(span: ServerSpan): void
}

interface OpenSpan {
  readonly metadata: Metadata
  /** The SDK's span for the same request. */
  readonly sdkSpan?: Span | undefined
  readonly end?: (outcome: Pick<ServerSpan, 'status' | 'bug'>) => void
}

/** `SpanStatusCode.ERROR` of the API, which is an optional dependency. */
const errorStatus = 2

/** @internal */
export function markBug(span: Span, { type, frames, reference }: SpanBug): void {
  span.setStatus({ code: errorStatus }).setAttributes({ 'troupe.reference': reference })
  span.addEvent('exception', { 'exception.type': type, 'exception.stacktrace': frames })
}

export class ServerSpans implements RequestTraces {
  readonly #sink: SpanSink | undefined
  readonly #requests = new WeakMap<FastifyRequest, RequestTrace>()

  constructor(sink: SpanSink | undefined) {
    this.#sink = sink
  }

  observe(http: FastifyInstance): void {
    http.addHook('onRequest', (request, { raw }, proceed) => {
      const span = this.#openForHttp(request)
      if (span === undefined) return proceed()
      const { traceparent, tracestate } = span.metadata
      // The actor routes and apps' own routes read the parent from there.
      Object.assign(request.headers, { traceparent }, 'tracestate' in request.headers && { tracestate })
      const trace = this.#traceOf(span)
      this.#requests.set(request, trace)
      raw.once('close', () => trace.end(raw.headersSent ? raw.statusCode : undefined))
      return trace.run(proceed)
    })
  }

  ofRequest(request: FastifyRequest): RequestTrace | undefined {
    return this.#requests.get(request)
  }

  ofFrame(type: string): RequestTrace | undefined {
    if (this.#sink === undefined && appTracing() === undefined) return undefined
    const span = this.#open(`WS ${type}`, { 'network.protocol.name': 'websocket' }, {})
    return span && this.#traceOf(span)
  }

  #openForHttp(request: FastifyRequest): OpenSpan | undefined {
    const otel = appTracing()
    if ((this.#sink ?? otel ?? request.headers['traceparent']) === undefined) return undefined
    const { headers, method, protocol, routeOptions } = request
    const sdkSpan = otel?.api.trace.getSpan(otel.contexts.active())
    const parent = traceMetadata({
      ...headers,
      ...(sdkSpan && headersOf(sdkSpan)),
    })
    if (this.#sink === undefined && sdkSpan !== undefined && 'traceparent' in parent)
      return { metadata: parent, sdkSpan }
    // A URL may contain a login code or a user's data, so only the route's pattern is recorded.
    const { url } = routeOptions
    const attributes = { 'http.request.method': method, 'http.route': url, 'url.scheme': protocol }
    const span = this.#open(url === undefined ? method : `${method} ${url}`, attributes, parent)
    return span && { sdkSpan, ...span }
  }

  #open(name: string, attributes: Attributes, given: Metadata): OpenSpan | undefined {
    const sink = this.#sink
    if (sink === undefined) return this.#openInSdk(name, attributes, given)
    const parent = parseTraceParent(given['traceparent'])
    if (parent?.isSampled === false) return { metadata: given }
    const {
      traceId = randomHex(32),
      parentId = '',
      isSampled = Math.random() < sink.sampleRatio,
    } = parent ?? {}
    const [id, startMs] = [randomHex(16), preciseNow()]
    const metadata = { ...given, traceparent: `00-${traceId}-${id}-${isSampled ? '01' : '00'}` }
    if (!isSampled) return { metadata }
    const span = { traceId, id, parentId, traceState: given['tracestate'], name, attributes, startMs }
    return {
      metadata,
      end: (outcome) => sink.record({ ...span, ...outcome, tookMs: preciseNow() - startMs }),
    }
  }

  #openInSdk(name: string, attributes: Attributes, given: Metadata): OpenSpan | undefined {
    const otel = appTracing()
    const root = !('traceparent' in given)
    if (otel === undefined) return root ? undefined : { metadata: given }
    const options = { kind: otel.api.SpanKind.SERVER, attributes, root }
    const sdkSpan = inTrace(given, () =>
      otel.tracers.getTracer('troupe').startSpan(name, options, otel.contexts.active()),
    )
    if (!otel.api.isSpanContextValid(sdkSpan.spanContext())) return undefined
    return {
      metadata: traceMetadata({ ...given, ...headersOf(sdkSpan) }),
      sdkSpan,
      end: ({ status }) => sdkSpan.setAttributes({ 'http.response.status_code': status }).end(),
    }
  }

  #traceOf({ metadata, sdkSpan, end }: OpenSpan): RequestTrace {
    const errand: Errand = { metadata }
    let bug: SpanBug | undefined
    return {
      run: (serve) => withErrand(errand, () => inTrace(metadata, serve)),
      report(fault, forClient) {
        // This gives the bug its reference, which the report then logs.
        const found = bugIn(fault)
        const reported = forClient(fault)
        const reference = reported.details?.['reference']
        bug = found && { ...found, ...(typeof reference === 'string' && { reference }) }
        if (bug !== undefined && sdkSpan !== undefined)
          markBug(sdkSpan.setAttribute('error.type', bug.type), bug)
        return reported
      },
      end(status) {
        errand.metadata = undefined
        end?.({ status, bug })
      },
    }
  }
}

function headersOf(span: Span): Record<'traceparent' | 'tracestate', string | undefined> {
  const { traceId, spanId, traceFlags, traceState } = span.spanContext()
  return { traceparent: `00-${traceId}-${spanId}-0${traceFlags % 2}`, tracestate: traceState?.serialize() }
}
