// Compares the volume and duration of a run with those of earlier runs.
import { durationOf } from './pipeline-state.ts'
import type { RunSummary } from './pipeline-state.ts'

/** Successful runs that a pipeline needs before a run can be unusual. */
const baselineRunsMin = 5

const measures = [
  { label: 'Rows read', of: (run: RunSummary): number => run.rowsRead ?? 0, negligible: 10 },
  {
    label: 'Seconds taken',
    of: (run: RunSummary): number => Math.round(durationOf(run) / 1000),
    negligible: 30,
  },
]

/** A value is unusual if it is far from the median, in ratio and in spread, and unlike every recent value. */
export function findAnomalies(run: RunSummary, history: readonly RunSummary[]): string[] {
  const baseline = history.filter(({ status }) => status === 'succeeded').slice(-30)
  if (run.status !== 'succeeded' || baseline.length < baselineRunsMin) return []
  return measures.flatMap(({ label, of, negligible }) => {
    const value = of(run)
    const values = baseline.map(of)
    const usual = median(values)
    const spread = median(values.map((each) => Math.abs(each - usual)))
    const isFar = Math.abs(value - usual) > Math.max(6 * spread, usual / 2, negligible)
    // Two similar runs, such as weekends, make a value normal.
    const similar = values.filter((each) => Math.abs(each - value) <= value / 4)
    return isFar && similar.length < 2 ? [`${label}: ${value}, usually about ${usual}`] : []
  })
}

/** Signs that a target lacks rows. They need only one earlier run. */
export function* findLosses(
  run: RunSummary,
  history: readonly RunSummary[],
  newTargets: readonly string[],
): Generator<string> {
  const earlier = history.filter(({ status, rowsRead = 0 }) => status === 'succeeded' && rowsRead > 0)
  const writing = earlier.filter(({ rowsWritten = 0 }) => rowsWritten > 0)
  if (
    run.status === 'succeeded' &&
    run.rowsRead &&
    run.rowsWritten === 0 &&
    writing.length > earlier.length / 2
  )
    yield `The run read ${run.rowsRead} rows and wrote none, unlike most earlier runs`
  // Another version may have had another target.
  if (writing.some(({ version }) => version === run.version))
    for (const task of newTargets)
      yield `${task}: The target had vanished, and now has only the rows of this run`
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0
}
