// A reported result: one peer's median for one metric.
import { metricOf, workloadOf } from './suite.ts'
import type { FigureSpec } from './suite.ts'
import type { Peer } from './workload.ts'

/** One line of `--json` output. Field names and order are stable. */
export interface Figure {
  readonly suite: string
  readonly peer: Peer
  readonly workload: string
  readonly metric: string
  readonly value: number
  readonly unit: string
  /** Repetitions that the median was taken of. */
  readonly runs: number
}

export function figure(
  spec: FigureSpec,
  of: { readonly suite: string; readonly peer: Peer },
  measured: { readonly value: number; readonly runs: number },
): Figure {
  return {
    suite: of.suite,
    peer: of.peer,
    workload: workloadOf(spec.name),
    metric: metricOf(spec.name),
    value: rounded(measured.value),
    unit: spec.unit,
    runs: measured.runs,
  }
}

/** Rounds to four significant digits. */
function rounded(value: number): number {
  return Number(value.toPrecision(4))
}
