// The apps' metrics that have one value and no labels.
import type { AppMetric } from 'troupe'

/** As Prometheus names them: a name that ends in `_total` is a counter, and any other is a gauge. */
export function metric(name: string, help: string, value: number): AppMetric {
  return { name, help, type: name.endsWith('_total') ? 'counter' : 'gauge', values: [{ value }] }
}
