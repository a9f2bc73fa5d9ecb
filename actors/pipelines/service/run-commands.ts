// Commands that start, stop and show runs.
import { param } from 'troupe'
import { queuedRunsMax, runHistoryMax } from '../orchestration/pipeline-actor.ts'
import { durationOf } from '../orchestration/pipeline-state.ts'
import { accept, dateRange, params, repairs, runNumber, taskRows } from './parameters.ts'
import { pipelineName, projectCommand } from './project-command.ts'
import { previewText, runDetails, runExitCode, verificationExitCode, verificationText } from './render.ts'
import type { AppCommand, AppCommandContext } from 'troupe'
import type { PipelineClient, RunView } from '../orchestration/pipeline-client.ts'
import type { RunSummary } from '../orchestration/pipeline-state.ts'

export interface RunRow extends Pick<RunSummary, 'number' | 'status' | 'trigger'> {
  readonly time: string
  readonly durationMs: number
  readonly read: number | undefined
  readonly written: number | undefined
  readonly rejected: number | undefined
  readonly alert: string | undefined
}

const wait = param.flag('wait until the run has finished')

function follow(
  client: PipelineClient,
  run: number | undefined,
  waits: boolean,
  context: AppCommandContext,
): Promise<RunView> {
  if (!waits) return client.status(run)
  return client.wait(run, context.signal, ({ tasks }) => {
    if (tasks.length > 0)
      context.progress(tasks.filter(({ status }) => status === 'succeeded').length, tasks.length)
  })
}

export const runCommands: readonly AppCommand[] = [
  projectCommand({
    name: 'pipeline run',
    summary: 'Start a run of a saved pipeline.',
    role: 'pipeline-runner',
    parameters: {
      name: pipelineName,
      params,
      wait,
      requestId: param.option(param.text('a repeated id starts no second run')),
    },
    http: { method: 'POST', path: '/pipelines/:name/runs', status: 201 },
    async run(input, context) {
      const client = context.pipeline(input.name)
      const [run] = await client.trigger({
        trigger: 'manual',
        caller: context.caller.id,
        params: input.params,
        requestId: input.requestId,
      })
      return follow(client, run, input.wait, context)
    },
    render: runDetails,
    exitCode: runExitCode,
  }),
  projectCommand({
    name: 'pipeline backfill',
    summary: 'Queue a run for each scheduled time between two dates.',
    role: 'pipeline-runner',
    parameters: { name: pipelineName, ...dateRange, params },
    http: { method: 'POST', path: '/pipelines/:name/backfill', status: 201 },
    run: async (input, { pipeline, caller }) => ({
      runs: await pipeline(input.name).backfill(input.from, input.to, {
        caller: caller.id,
        params: input.params,
      }),
    }),
  }),
  projectCommand({
    name: 'pipeline cancel',
    summary: 'Cancel a run.',
    role: 'pipeline-runner',
    parameters: { name: pipelineName, run: runNumber, wait },
    http: { method: 'POST', path: '/pipelines/:name/runs/:run/cancel' },
    async run(input, context) {
      const client = context.pipeline(input.name)
      await client.ask((ref) => ref.ask('cancel', input.run))
      return follow(client, input.run, input.wait, context)
    },
    render: runDetails,
    exitCode: () => 0,
  }),
  projectCommand({
    name: 'pipeline rerun',
    summary: 'Continue a run from its failed tasks, with the latest version.',
    role: 'pipeline-runner',
    parameters: { name: pipelineName, run: runNumber, wait, accept },
    http: { method: 'POST', path: '/pipelines/:name/runs/:run/rerun' },
    async run(input, context) {
      const client = context.pipeline(input.name)
      await client.rerun(input.run, input.accept)
      return follow(client, input.run, input.wait, context)
    },
    render: runDetails,
    exitCode: runExitCode,
  }),
  projectCommand({
    name: 'pipeline status',
    summary: 'Show the tasks and logs of a run, by default the latest.',
    role: 'pipeline-viewer',
    parameters: { name: pipelineName, run: param.optional(runNumber), wait },
    http: { method: 'GET', path: '/pipelines/:name/runs/:run' },
    run: (input, context) => follow(context.pipeline(input.name), input.run, input.wait, context),
    render: runDetails,
  }),
  projectCommand({
    name: 'pipeline runs',
    summary: 'List the runs of a pipeline, newest first.',
    role: 'pipeline-viewer',
    parameters: {
      name: pipelineName,
      limit: param.optionOr(param.count('runs to list', { min: 1, max: runHistoryMax + queuedRunsMax }), 50),
    },
    http: { method: 'GET', path: '/pipelines/:name/runs' },
    async run({ name, limit }, { pipeline }) {
      return (await pipeline(name).info(limit)).runs.map((run): RunRow => ({
        number: run.number,
        status: run.status,
        trigger: run.trigger,
        time: new Date(run.logicalMs).toISOString(),
        durationMs: durationOf(run),
        read: run.rowsRead,
        written: run.rowsWritten,
        rejected: run.rowsRejected,
        alert: run.fault?.code ?? run.anomalies?.[0],
      }))
    },
  }),
  projectCommand({
    name: 'pipeline verify',
    summary: 'Compare the tables that a pipeline writes with its sources, and repair them on request.',
    role: 'pipeline-editor',
    parameters: { name: pipelineName, ...repairs },
    http: { method: 'POST', path: '/pipelines/:name/verify' },
    run: ({ name, repair, deleteExtra }, { pipeline, signal }) =>
      pipeline(name).verify({ repair, deleteExtra, signal }),
    render: verificationText,
    exitCode: verificationExitCode,
  }),
  projectCommand({
    name: 'pipeline rows',
    summary: 'Show the output or the rejected rows of a task.',
    role: 'pipeline-editor',
    parameters: { name: pipelineName, ...taskRows },
    http: { method: 'GET', path: '/pipelines/:name/runs/:run/tasks/:task/rows' },
    run: (input, { pipeline }) => pipeline(input.name).rows(input.task, input),
    render: previewText,
  }),
]
