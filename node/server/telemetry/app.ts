// Telemetry as an app: the Prometheus endpoint, and trace export if a collector is configured.
import * as param from '../../commands/framework/param.ts'
import { defineApp } from '../../apps/app.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { diskMetrics, watchDiskSpace } from './disk-space.ts'
import { LatencyMetrics, operationsText } from './latency-metrics.ts'
import { labelled, metric, nodeMetrics } from './node-metrics.ts'
import { definePeerCall } from '../../cluster/peer-calls/peer-call.ts'
import type { App } from '../../apps/app.ts'
import type { TraceExport } from './trace-export.ts'

const metricsCall = definePeerCall<null, string>('metrics', { callers: 'trusted' })

export const telemetryApp: App = defineApp({
  name: 'telemetry',
  summary: 'Expose Prometheus metrics and export OpenTelemetry traces.',
  config: {
    metricsRole: param.optionOr(param.text('the role that /metrics requires; "public" for none'), 'view'),
    otlpEndpoint: param.option(param.text('URL of an OTLP/HTTP collector; enables tracing')),
    otlpHeaders: param.option(param.secret('headers for the collector, as NAME=VALUE,NAME=VALUE')),
    sampleRatio: param.optionOr(param.number('share of requests to trace', { min: 0, max: 1 }), 0.01),
    diskWarnShare: param.optionOr(
      param.number('share of a disk in use that logs a warning', { min: 0, max: 1 }),
      0.9,
    ),
    serviceName: param.optionOr(param.text('service.name of the spans'), 'troupe'),
  },
  async start(app) {
    const { otlpEndpoint, otlpHeaders = '', sampleRatio, serviceName, diskWarnShare } = app.config
    let traces: TraceExport | undefined
    if (otlpEndpoint !== undefined) {
      const { TraceExport: Export } = await import('./trace-export.ts')
      traces = new Export(app, {
        url: tracesUrl(otlpEndpoint),
        headers: parseHeaders(otlpHeaders),
        sampleRatio,
        serviceName,
      })
      await traces.start()
    }
    return { traces, stopDiskWatch: watchDiskSpace(app.node, diskWarnShare, (text) => app.log.warn(text)) }
  },
  async stop({ state }) {
    state.stopDiskWatch()
    await state.traces?.stop()
  },
  metrics: ({ state: { traces } }) =>
    traces === undefined
      ? []
      : [metric('spans_total', 'Recorded trace spans.', labelled('outcome', traces.counts))],
  routes(http, { node, config, log }) {
    const latencyMetrics = new LatencyMetrics()
    const latencyText = async (): Promise<string> => {
      const { versions, definitions, operations = [] } = await node.admin.latencies()
      const isTimed = node.runtime.host.latencies !== undefined
      return (
        (isTimed ? latencyMetrics.text(Object.keys(versions), definitions) : '') + operationsText(operations)
      )
    }
    const reported = new Set<string>()
    const warnOnce = (problem: string): void => {
      if (reported.has(problem) || reported.size >= 100) return
      reported.add(problem)
      log.warn(problem)
    }
    const ownText = async (): Promise<string> => {
      const { exposition } = await import('./exposition.ts')
      const [latencies, ...metrics] = await Promise.all([
        latencyText(),
        nodeMetrics(node),
        diskMetrics(node),
        node.apps.metrics(),
      ])
      return (await exposition(metrics.flat(), warnOnce)) + latencies
    }
    const { cluster } = node
    cluster?.calls.serve(metricsCall, ownText)
    // Nodes that share a port or a load balancer can only be told apart by name.
    const textOf = async (name: string): Promise<string> => {
      if (cluster === undefined || name === node.name) return await ownText()
      const member = cluster.facts.memberByName(name)
      if (member !== undefined) return await cluster.calls.ask(member.number, metricsCall, null)
      throw new Fault(
        'node-unknown',
        `Cannot read the metrics of "${escapeText(name, 64)}": there is no such node`,
        {
          hint: 'List the nodes with "nodes".',
        },
      )
    }
    http.get<{ Querystring: { node?: string | string[] } }>(
      '/metrics',
      { config: { role: config.metricsRole } },
      async ({ query }, reply) => {
        const text = await textOf(String(query.node ?? node.name))
        reply.type((await import('./exposition.ts')).contentType)
        return text
      },
    )
  },
})

/** The format of `OTEL_EXPORTER_OTLP_HEADERS`. A value may be a secret, so the fault does not quote it. */
function parseHeaders(list: string): Record<string, string> {
  try {
    const pairs = list
      .split(',')
      .filter((pair) => pair.trim() !== '')
      .map((pair): [string, string] => {
        const [, name = '', value = ''] = /^([^=]+)=(.*)$/.exec(pair) ?? []
        return [name.trim(), decodeURIComponent(value)]
      })
    return Object.fromEntries(new Headers(pairs))
  } catch {
    throw new Fault(
      'config-invalid',
      'Cannot export traces: telemetry.otlpHeaders is not a list of headers',
      {
        hint: 'Write NAME=VALUE,NAME=VALUE, with %2C for a comma and %25 for a percent sign in a value.',
      },
    )
  }
}

function tracesUrl(endpoint: string): string {
  const url = URL.parse(endpoint)
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new Fault('config-invalid', 'Cannot export traces: telemetry.otlpEndpoint is not an HTTP URL', {
      hint: 'Use the OTLP/HTTP address of a collector, such as http://127.0.0.1:4318.',
    })
  url.pathname = url.pathname.replace(/(\/v1\/traces)?\/?$/, '/v1/traces')
  return url.href
}
