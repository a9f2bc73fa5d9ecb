// Reads the W3C headers `traceparent`, `tracestate` and `baggage`.

/** Characters of `tracestate` or `baggage` that travel with a message. Members beyond that are dropped whole. */
const traceHeaderLengthMax = 3_072

export interface TraceParent {
  readonly traceId: string
  readonly parentId: string
  readonly flags: string
  readonly isSampled: boolean
}

const form = /^(?!ff)([\da-f]{2})-((?!0{32})[\da-f]{32})-((?!0{16})[\da-f]{16})-([\da-f]{2})(-.*)?$/

/** A later version may add fields after the known ones. */
export function parseTraceParent(text: unknown): TraceParent | undefined {
  const [, version, traceId, parentId = '', flags = '', rest] =
    form.exec(typeof text === 'string' ? text : '') ?? []
  if (traceId === undefined || (version === '00' && rest !== undefined)) return undefined
  return { traceId, parentId, flags, isSampled: Number.parseInt(flags, 16) % 2 === 1 }
}

/** The metadata that continues a request's trace. `tracestate` has no meaning without a valid parent. */
export function traceMetadata({
  traceparent,
  tracestate,
  baggage,
}: Readonly<Record<string, unknown>>): Record<string, string> {
  const parent = parseTraceParent(traceparent)
  return {
    ...(parent && { traceparent: `00-${parent.traceId}-${parent.parentId}-${parent.flags}` }),
    ...(parent && listed('tracestate', tracestate)),
    ...listed('baggage', baggage),
  }
}

function listed(name: string, list: unknown): Record<string, string> {
  if (typeof list !== 'string') return {}
  const end = list.length <= traceHeaderLengthMax ? list.length : list.lastIndexOf(',', traceHeaderLengthMax)
  return end > 0 ? { [name]: list.slice(0, end) } : {}
}
