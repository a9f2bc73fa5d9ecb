// What readers get from a run: the rows that it has delivered to files and tables. They never get a target itself,
// because a target may hold the rows of other pipelines, or those of a later run that has failed.
import type { Pipeline } from '../definition/pipeline.ts'
import type { Batch } from '../storage/artifact-store.ts'

export interface Result {
  readonly task: string
  readonly batch: Batch
  /** The rows have replaced the target's. Otherwise they were appended or upserted. */
  readonly isWhole: boolean
}

export function resultsOf(
  pipeline: Pipeline | undefined,
  tasks: Readonly<Record<string, { readonly output?: Batch | undefined }>>,
): Result[] {
  return Object.entries(pipeline?.tasks ?? {}).flatMap(([task, { write = {} }]) => {
    const batch = tasks[task]?.output
    if (batch === undefined || (write['path'] ?? write['table']) === undefined) return []
    return { task, batch, isWhole: (write['mode'] ?? 'replace') === 'replace' }
  })
}
