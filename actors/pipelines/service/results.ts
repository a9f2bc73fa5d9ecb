// All that a `pipeline-result-reader` can get: the list of a project's results, and their rows.
import { Fault } from 'troupe'
import { listPipelines } from '../orchestration/pipeline-client.ts'
import { openBatch } from '../storage/artifact-store.ts'
import { projectCommand } from './project-command.ts'
import { asOfMsOf } from '../orchestration/pipeline-state.ts'
import type { AppCommand } from 'troupe'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Environment } from '../execution/environment.ts'
import type { PipelineClient } from '../orchestration/pipeline-client.ts'

export interface ReportView {
  readonly name: string
  readonly title: string
  readonly run: number
  /** When that run started to read its sources. */
  readonly asOf: string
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
