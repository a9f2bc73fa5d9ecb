// Finds queries that need all rows of a source, and would get only those that are new in a run.
import { consumersOf, sourcesOf } from '../definition/graph.ts'
import { substituteSql } from '../definition/variables.ts'
import { parseQuery } from '../transforms/sql.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Params, Pipeline } from '../definition/pipeline.ts'

/** @param incremental the sources that read only new rows */
export async function partialQueryProblem(
  workspace: Workspace,
  pipeline: Pipeline,
  name: string,
  { incremental, variables }: { incremental: readonly string[]; variables: Params },
): Promise<string | undefined> {
  const { sql = '', inputs = [], perRun = false } = pipeline.tasks[name] ?? {}
  const sources = new Set(
    inputs.map((input) =>
      sourcesOf(pipeline, input)
        .flatMap(([source]) => (incremental.includes(source) ? [source] : []))
        .join('", "'),
    ),
  )
  sources.delete('')
  if (perRun || sources.size === 0) return undefined
  const { hasJoin, total } = await parseQuery(workspace, substituteSql(sql, variables))
  const named = `"${[...sources].join('" and "')}"`
  const otherwise = 'or set "perRun: true" if it is meant for the rows of one run.'
  if (hasJoin && sources.size > 1)
    return `The join would miss rows, because ${named} deliver only new ones. Read all but one of them in full, ${otherwise}`
  const isUpserted = consumersOf(pipeline, name).sinks.some((sink) => sink['mode'] === 'upsert')
  if (total === undefined || !isUpserted || sql.includes('${run.')) return undefined
  return `${total}() would cover only the new rows of ${named}, and replace the stored value. Read the source in full, ${otherwise}`
}
