// The latency histograms and outcomes of handlers and operations, in Prometheus's text format.
import {
  addHistogram,
  emptyHistogram,
  latencyBoundsMs,
} from '../../../runtime/cell/diagnostics/handler-latency.ts'
import { labelledDefinitionsMax } from './node-metrics.ts'
import type { LatencyHistogram } from '../../../runtime/cell/diagnostics/handler-latency.ts'
import type { DefinitionLatency, OperationStatistics } from '../../commands/admin/statistics/statistics.ts'

const duration = 'troupe_handler_duration_seconds'
const failures = 'troupe_handler_failures_total'
const bounds = [...latencyBoundsMs.map((ms) => String(Number((ms / 1_000).toPrecision(6)))), '+Inf']

/** prom-client accepts only single observations, so it cannot format a histogram that is already counted. */
export class LatencyMetrics {
  /** A definition keeps its label, so that no series falls. */
  readonly #labelled = new Set<string>()

  /** @param loaded starts each definition at zero, so that a rate includes its first messages and failures */
  text(loaded: readonly string[], rows: readonly DefinitionLatency[]): string {
    const sums = new Map<string, LatencyHistogram>(
      loaded.map((name) => [this.#labelOf(name), emptyHistogram()]),
    )
    for (const row of rows) {
      const label = this.#labelOf(row.definition)
      sums.set(label, addHistogram(sums.get(label) ?? emptyHistogram(), row))
    }
    const lines = histogramLines(duration, "Time from a handler's start until its writes are durable.", sums)
    lines.push('', `# HELP ${failures} Handlers that threw or were abandoned.`, `# TYPE ${failures} counter`)
    for (const [label, { failed }] of sums) lines.push(`${failures}{${label}} ${failed}`)
    return `\n${lines.join('\n')}\n`
  }

  #labelOf(definition: string): string {
    if (this.#labelled.size < labelledDefinitionsMax) this.#labelled.add(definition)
    return `definition=${JSON.stringify(this.#labelled.has(definition) ? definition : '(other)')}`
  }
}

/** An operation's series appear with its first call. Their number is bounded by the code that is loaded. */
export function operationsText(rows: readonly OperationStatistics[]): string {
  const total = 'troupe_operations_total'
  const lines = [`# HELP ${total} Operations by how they ended for their callers.`, `# TYPE ${total} counter`]
  const sums = new Map<string, LatencyHistogram>()
  for (const [label, same] of Map.groupBy(
    rows,
    ({ subject, name }) => `subject=${quoted(subject)},operation=${quoted(name)}`,
  )) {
    lines.push(`${total}{${label},outcome="ok"} ${same.reduce((sum, { succeeded }) => sum + succeeded, 0)}`)
    const byOutcome = Map.groupBy(
      same.flatMap(({ faults }) => faults),
      ({ code, isError }) => `outcome="${isError ? 'error' : 'refused'}",code=${quoted(code)}`,
    )
    for (const [outcome, faults] of byOutcome)
      lines.push(`${total}{${label},${outcome}} ${faults.reduce((sum, { count }) => sum + count, 0)}`)
    const times = same.reduce((sum, { latency }) => addHistogram(sum, latency), emptyHistogram())
    if (times.count > 0) sums.set(label, times)
  }
  const durations = histogramLines(
    'troupe_operation_duration_seconds',
    'Time until an operation ended for its caller.',
    sums,
  )
  return `\n${[...lines, '', ...durations].join('\n')}\n`
}

function histogramLines(name: string, help: string, sums: ReadonlyMap<string, LatencyHistogram>): string[] {
  const lines = [`# HELP ${name} ${help}`, `# TYPE ${name} histogram`]
  for (const [label, { buckets, sumMs, count }] of sums) {
    let below = 0
    for (const [index, bound] of bounds.entries())
      lines.push(`${name}_bucket{${label},le="${bound}"} ${(below += buckets[index] ?? 0)}`)
    lines.push(`${name}_sum{${label}} ${sumMs / 1_000}`, `${name}_count{${label}} ${count}`)
  }
  return lines
}

/** The format has only these three escapes. */
function quoted(value: string): string {
  return `"${value.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`
}
