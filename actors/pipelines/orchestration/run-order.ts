// Decides which runs are newer than another. A run keeps its place by its number, however late it is rerun.
import { datasetName } from '../definition/lineage.ts'
import { substitute, variablesOf } from '../definition/variables.ts'
import type { Pipeline } from '../definition/pipeline.ts'
import type { RunSummary } from './pipeline-state.ts'

/** The run whose result the readers have. */
export function lastSuccessOf(runs: readonly RunSummary[]): RunSummary | undefined {
  return runs.filter(({ status }) => status === 'succeeded').toSorted((a, b) => b.number - a.number)[0]
}

/** A newer run that has written, or may be writing, a target or scope that `run` would overwrite. */
export function newerWriterOf(
  run: RunSummary,
  runs: readonly RunSummary[],
  pipeline: Pipeline,
): RunSummary | undefined {
  const own = overwrittenBy(run, pipeline)
  return runs.findLast(
    (other) =>
      other.number > run.number &&
      (other.status === 'succeeded' || other.status === 'running' || (other.rowsWritten ?? 0) > 0) &&
      !overwrittenBy(other, pipeline).isDisjointFrom(own),
  )
}

function overwrittenBy({ number, params, logicalMs }: RunSummary, pipeline: Pipeline): Set<string> {
  const variables = variablesOf(pipeline, { ...pipeline.params, ...params }, number, logicalMs)
  return new Set(
    Object.values(pipeline.tasks).flatMap(({ write = {} }) => {
      if ((write['path'] ?? write['table']) === undefined || write['mode'] === 'append') return []
      const place = substitute({ name: datasetName(write), scope: write['scope'] ?? {} }, variables)
      return JSON.stringify(place)
    }),
  )
}
