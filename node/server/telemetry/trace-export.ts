// Collects the threads' spans and exports them over OTLP. Only the main thread loads the OpenTelemetry SDK.
import { setTimeout as sleep } from 'node:timers/promises'
import {
  createTraceState,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
  TraceFlags,
} from '@opentelemetry/api'
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto'
import { resourceFromAttributes } from '@opentelemetry/resources'
import { AlwaysOnSampler, TracerProvider } from '@opentelemetry/sdk-trace'
import { gather } from '../../commands/framework/dispatch/gather.ts'
import { spansProbe } from '../../commands/admin/tracing/spans.ts'
import { markBug } from './server-spans.ts'
import { builtInDefinitions } from './built-in-definitions.ts'
import type { Span, SpanOptions, Tracer } from '@opentelemetry/api'
import type { ReadableSpan } from '@opentelemetry/sdk-trace'
import type { AppContext } from '../../apps/app-context.ts'
import type { MessageSpan } from '../../commands/admin/tracing/span-recorder.ts'
import type { ServerSpan, SpanSink } from './server-spans.ts'

export interface TraceOptions {
  readonly url: string
  readonly sampleRatio: number
  readonly serviceName: string
  readonly headers: Record<string, string>
}

/** Request spans that a node buffers between two exports. Further ones are dropped and counted. */
const bufferedRequestSpansMax = 4_096
const intervalMs = 1_000
const exportTimeoutMs = 5_000
/** Outlasts a slow export. Renewing it also starts recording in a replacement thread. */
const leaseMs = 60_000

export class TraceExport implements SpanSink {
  readonly counts: Record<'exported' | 'dropped', number> = { exported: 0, dropped: 0 }
  readonly #app: Pick<AppContext, 'node' | 'log'>
  readonly #options: TraceOptions
  readonly #exporter: OTLPTraceExporter
  readonly #tracer: Tracer
  readonly #stopping = new AbortController()
  readonly #requests: ServerSpan[] = []
  /** The SDK asks for ids, but the threads have already chosen and propagated them. */
  #ids = { traceId: '', id: '' }
  #loop: Promise<void> | undefined
  #isFailing = false

  constructor(app: Pick<AppContext, 'node' | 'log'>, options: TraceOptions) {
    this.#app = app
    this.#options = options
    this.#exporter = new OTLPTraceExporter({
      url: options.url,
      headers: options.headers,
      timeoutMillis: exportTimeoutMs,
    })
    this.#tracer = new TracerProvider({
      sampler: new AlwaysOnSampler(),
      idGenerator: { generateTraceId: () => this.#ids.traceId, generateSpanId: () => this.#ids.id },
      resource: resourceFromAttributes({
        'service.name': options.serviceName,
        'service.instance.id': app.node.name,
      }),
    }).getTracer('troupe')
  }

  async start(): Promise<void> {
    await this.#flush(leaseMs)
    this.#loop = this.#run()
  }

  get sampleRatio(): number {
    return this.#options.sampleRatio
  }

  record(span: ServerSpan): void {
    if (this.#requests.length < bufferedRequestSpansMax) this.#requests.push(span)
    else this.counts.dropped++
  }

  /** Exports the remaining spans. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#loop
    await this.#flush(0)
    await this.#exporter.shutdown()
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping
    while (await sleep(intervalMs, true, { signal, ref: false }).catch(() => false))
      await this.#flush(leaseMs)
  }

  async #flush(lease: number): Promise<void> {
    // The built-in apps poll their actors, which would otherwise be most of all spans.
    const quiet = await builtInDefinitions(this.#app.node)
    const input = { key: 'traceparent', quiet, prefix: '', ratio: this.#options.sampleRatio, leaseMs: lease }
    try {
      const { parts } = await gather(this.#app.node, spansProbe, {
        input,
        signal: new AbortController().signal,
        ms: exportTimeoutMs,
      })
      for (const { data } of parts) this.counts.dropped += data.dropped
      const spans = parts.flatMap(({ slot, data }) => data.spans.map((span) => this.#convert(span, slot)))
      spans.push(...this.#requests.splice(0).map((span) => this.#convertRequest(span)))
      if (spans.length === 0) return
      const { error } = await new Promise<{ error?: Error }>((resolve) =>
        this.#exporter.export(spans, resolve),
      )
      this.counts[error === undefined ? 'exported' : 'dropped'] += spans.length
      if (error !== undefined) throw error
      this.#isFailing = false
    } catch (error) {
      if (!this.#isFailing) this.#app.log.warn(`Cannot export traces: ${(error as Error).message}`)
      this.#isFailing = true
    }
  }

  #convert(recorded: MessageSpan, thread: number): ReadableSpan {
    const { definition, message, startMs, tookMs, error } = recorded
    const attributes = {
      'messaging.system': 'troupe',
      'messaging.operation.type': 'process',
      'messaging.operation.name': message,
      'messaging.destination.name': definition,
      'troupe.actor.path': recorded.to,
      'troupe.thread': thread,
    }
    const span = this.#startSpan(`${message} ${definition}`, recorded, {
      kind: SpanKind.CONSUMER,
      attributes,
    })
    if (error !== '') span.setAttribute('error.type', error).setStatus({ code: SpanStatusCode.ERROR })
    if (recorded.bug !== undefined) markBug(span, recorded.bug)
    span.end(startMs + tookMs)
    // The SDK's sampled spans are readable.
    return span as unknown as ReadableSpan
  }

  #convertRequest(recorded: ServerSpan): ReadableSpan {
    const { name, status, bug, startMs, tookMs } = recorded
    const attributes = { ...recorded.attributes, 'http.response.status_code': status }
    const span = this.#startSpan(name, recorded, { kind: SpanKind.SERVER, attributes })
    if (bug !== undefined) markBug(span.setAttribute('error.type', bug.type), bug)
    if (status !== undefined && status >= 500)
      span.setAttribute('error.type', String(status)).setStatus({ code: SpanStatusCode.ERROR })
    span.end(startMs + tookMs)
    return span as unknown as ReadableSpan
  }

  #startSpan(name: string, recorded: MessageSpan | ServerSpan, options: SpanOptions): Span {
    const { traceId, parentId: spanId, traceState, startMs } = recorded
    this.#ids = recorded
    const parent = {
      traceId,
      spanId,
      traceFlags: TraceFlags.SAMPLED,
      // oxlint-disable-next-line typescript/no-deprecated -- its replacement is in a package that is not a dependency
      traceState: createTraceState(traceState),
    }
    const context = spanId === '' ? ROOT_CONTEXT : trace.setSpanContext(ROOT_CONTEXT, parent)
    return this.#tracer.startSpan(name, { ...options, startTime: startMs }, context)
  }
}
