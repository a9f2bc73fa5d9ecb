// Formats metrics for Prometheus.
import { Counter, Gauge, Registry } from 'prom-client'
import type { AppMetric } from '../../apps/app.ts'

/** Series of one metric in a scrape. */
const metricSeriesMax = 1_000

export const contentType: string = Registry.PROMETHEUS_CONTENT_TYPE

/** An invalid metric is reported and left out, so that one app cannot fail the whole scrape. */
export function exposition(metrics: readonly AppMetric[], warn: (problem: string) => void): Promise<string> {
  const registry = new Registry()
  for (const metric of metrics) {
    try {
      registry.registerMetric(convert(metric))
      if (metric.values.length > metricSeriesMax)
        warn(`The metric "${metric.name}" is cut to ${metricSeriesMax} series`)
    } catch (error) {
      warn(`The metric "${metric.name}" is left out: ${(error as Error).message}`)
    }
  }
  return registry.metrics()
}

function convert({ name, help, type, values }: AppMetric): Counter | Gauge {
  const series = values.slice(0, metricSeriesMax)
  const labelNames = [...new Set(series.flatMap(({ labels = {} }) => Object.keys(labels)))]
  const metric = new (type === 'counter' ? Counter : Gauge)({ name, help, labelNames, registers: [] })
  // Without labels prom-client would report a zero that was never measured.
  if (series.length === 0) metric.remove({})
  for (const { labels = {}, value } of series) metric.inc(labels, value)
  return metric
}
