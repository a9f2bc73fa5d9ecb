// Makes a request's trace the active context of the app's OpenTelemetry SDK, so that the app's own spans join it.
import type * as OpenTelemetry from '@opentelemetry/api'
import type { Metadata } from '../../protocol/call-message.ts'

/** Where all copies of the API find the SDK. */
const registry: unique symbol = Symbol.for('opentelemetry.js.api.1')
let api: typeof OpenTelemetry | 'missing' | undefined

interface Registered {
  readonly context?: OpenTelemetry.ContextManager
  readonly trace?: OpenTelemetry.TracerProvider
}

/**
 * Troupe's copy of the API ignores an SDK that an older copy has registered, as OpenTelemetry's SDK 2 does. So the SDK
 * is called directly, and `api` serves only for constants and for functions that read or build a context.
 * @internal
 */
export interface Tracing {
  readonly api: typeof OpenTelemetry
  readonly contexts: OpenTelemetry.ContextManager
  readonly tracers: OpenTelemetry.TracerProvider
}

/** Undefined unless this thread has an SDK that Troupe should use. Nothing is loaded otherwise. @internal */
export function appTracing(): Tracing | undefined {
  const sdk = (globalThis as { [registry]?: Registered })[registry]
  if (sdk?.context === undefined) return undefined
  api ??= load()
  if (api === 'missing') return undefined
  return { api, contexts: sdk.context, tracers: sdk.trace ?? api.trace.getTracerProvider() }
}

function load(): typeof OpenTelemetry | 'missing' {
  try {
    return process.getBuiltinModule('node:module').createRequire(import.meta.url)(
      '@opentelemetry/api',
    ) as typeof OpenTelemetry
  } catch {
    process.emitWarning('Troupe cannot pass traces to your OpenTelemetry SDK. Install @opentelemetry/api.')
    return 'missing'
  }
}

/** Baggage is left out, because a client chooses it, and the SDK would send it to every service that the app calls. */
export function inTrace<T>(metadata: Metadata | undefined, run: () => T): T {
  const traceparent = metadata?.['traceparent']
  const tracing = traceparent === undefined ? undefined : appTracing()
  if (traceparent === undefined || tracing === undefined) return run()
  const { api: otel, contexts } = tracing
  const [, traceId = '', spanId = '', flags = ''] = traceparent.split('-')
  // oxlint-disable-next-line typescript/no-deprecated -- its replacement is in a package that is not a dependency
  const traceState = otel.createTraceState(metadata?.['tracestate'])
  const span = { traceId, spanId, traceFlags: Number.parseInt(flags, 16), traceState }
  if (!otel.isSpanContextValid(span)) return run()
  const outer = otel.propagation.deleteBaggage(contexts.active())
  const isActive = otel.trace.getSpanContext(outer)?.spanId === spanId
  return contexts.with(isActive ? outer : otel.trace.setSpanContext(outer, span), run)
}
