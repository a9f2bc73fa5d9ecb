// All that a `pipeline-result-reader` can get: the list of a project's results, and their rows.
import { Fault } from 'troupe'
import { familyOf, quoteName, scan } from '../data/columns.ts'
import { previewOf } from '../execution/inspect.ts'
import { listPipelines } from '../orchestration/pipeline-client.ts'
import { openBatch } from '../storage/artifact-store.ts'
import { projectCommand } from './project-command.ts'
import { asOfMsOf, sourcesOf } from '../orchestration/freshness.ts'
import type { AppCommand } from 'troupe'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Environment } from '../execution/environment.ts'
import type { Preview } from '../execution/inspect.ts'
import type { PipelineClient } from '../orchestration/pipeline-client.ts'

export interface ReportView {
  readonly name: string
  readonly title: string
  readonly run: number
  /** When the newest of its sources last changed. */
  readonly asOf: string
  readonly sources: readonly { readonly name: string; readonly changed: string }[]
  /** When a later run failed, if no run has succeeded since. */
  readonly failed: string | undefined
  readonly results: readonly { readonly task: string; readonly rows: number; readonly isWhole: boolean }[]
}

export const resultsCommand: AppCommand = projectCommand({
  name: 'pipeline results',
  summary: 'List the last successful result of each pipeline.',
  role: 'pipeline-result-reader',
  http: { method: 'GET', path: '/pipeline-results' },
  async run(_, { node, project, pipeline }) {
    const views: ReportView[] = []
    for (const info of await listPipelines(node, project, Infinity)) {
      const { run, results = [] } = (await pipeline(info.name).lastResults(info)) ?? {}
      if (run === undefined || results.length === 0) continue
      const failedMs = info.runs.find(
        ({ status, number }) => status === 'failed' && number > run.number,
      )?.endedMs
      views.push({
        name: info.name,
        title: info.pipeline.title ?? info.name,
        run: run.number,
        asOf: new Date(asOfMsOf(run)).toISOString(),
        sources: sourcesOf(run).map(({ name, changedMs }) => ({
          name,
          changed: new Date(changedMs).toISOString(),
        })),
        failed: failedMs === undefined ? undefined : new Date(failedMs).toISOString(),
        results: results.map(({ task, batch, isWhole }) => ({ task, rows: batch.rows, isWhole })),
      })
    }
    return views
  },
})

/** Rejects with `artifact-missing` unless `task` has a result in the last successful run, and `run` is that run or absent. */
export async function openResult(
  workspace: Workspace,
  environment: Environment,
  client: PipelineClient,
  { task, run }: { task: string; run?: number | undefined },
): Promise<Table> {
  const last = await client.lastResults()
  const batch = last?.results.find((result) => result.task === task)?.batch
  try {
    if (batch !== undefined && (run ?? last?.run.number) === last?.run.number) {
      const table = await openBatch(await environment.store(), batch, workspace)
      // The other fields of a column describe its source.
      return { ...table, columns: table.columns.map(({ name, type }) => ({ name, type })) }
    }
  } catch (error) {
    // The store's message names a folder of the server.
    if (!Fault.is(error) || error.code !== 'artifact-missing') throw error
  }
  throw new Fault('artifact-missing', `The pipeline "${client.name}" has no such result`, {
    hint: 'Reload the page: a newer run may have replaced the result.',
    details: { status: 404 },
  })
}

/** A result with more rows than this does not fit on a screen. */
const screenRows = 31

/** The first rows of a result. A long one that runs forward in time is shown from its newest row instead. */
export async function reportPreviewOf(workspace: Workspace, table: Table, limit: number): Promise<Preview> {
  const [first] = table.columns
  if (first === undefined || familyOf(first.type) !== 'time' || table.rows <= screenRows)
    return previewOf(workspace, table, limit)
  const time = quoteName(first.name)
  const isAscending = await workspace.value(
    `SELECT bool_and(ok) FROM (SELECT ${time} >= lag(${time}) OVER (ORDER BY file_row_number) AS ok FROM ${scan(table)})`,
  )
  if (isAscending !== 'true') return previewOf(workspace, table, limit)
  const newest = await workspace.table(
    `FROM ${scan(table)} ORDER BY ${time} DESC, file_row_number LIMIT ${limit + 1}`,
  )
  return {
    ...(await previewOf(workspace, { ...newest, columns: table.columns }, limit)),
    isNewestFirst: true,
  }
}
