// Commands for projects, definitions and versions.
import { hash } from 'node:crypto'
import { defineCommand, Fault, param } from 'troupe'
import { jsonCheckedLater } from '../../shared/checked-later.ts'
import { hasProjectRole } from 'troupe/identity'
import { lineageOf } from '../definition/lineage.ts'
import { parseDefinition, parsePipeline } from '../definition/parse.ts'
import { dryRunPipeline } from '../execution/dry-run.ts'
import { checkName } from '../execution/environment.ts'
import { validatePipeline } from '../execution/validate.ts'
import { askCatalog, listPipelines, savePipeline } from '../orchestration/pipeline-client.ts'
import { limit, params } from './parameters.ts'
import { pipelineName, projectCommand, roles } from './project-command.ts'
import { dryRunText, validationText } from './render.ts'
import type { AppCommand } from 'troupe'
import type { Pipeline } from '../definition/pipeline.ts'
import type { DryRunOptions } from '../execution/dry-run.ts'
import type { PipelineInfo } from '../orchestration/pipeline-actor.ts'
import type { RunStatus } from '../orchestration/run-state.ts'

export interface PipelineSummary {
  readonly name: string
  readonly title?: string
  readonly version: number
  readonly state: 'active' | 'paused' | 'deleted'
  readonly schedule: string | undefined
  readonly nextRun: string | undefined
  readonly lastRun: number | undefined
  readonly status: RunStatus | undefined
  /** The fault or anomalies of the last finished run. */
  readonly alert: string | undefined
}

export interface PipelineDetails extends PipelineSummary {
  readonly text: string
  readonly pipeline: Pipeline
  /** The latest run that has succeeded. */
  readonly lastSuccess: number | undefined
  readonly hasWebhook: boolean
  readonly recipients: readonly string[]
  readonly resultRecipients?: readonly string[]
  readonly partlyLoaded: number | undefined
}

const definition = param.content('YAML or JSON definition')
const versionNumber = (summary: string) =>
  param.option(param.count(summary, { min: 0, max: Number.MAX_SAFE_INTEGER }))

function summaryOf({
  name,
  version,
  isDeleted,
  isPaused,
  pipeline,
  nextMs,
  runs,
}: PipelineInfo): PipelineSummary {
  const finished = runs.find(({ endedMs }) => endedMs !== undefined)
  const liveState = isPaused ? 'paused' : 'active'
  return {
    name,
    ...(pipeline.title && { title: pipeline.title }),
    version,
    state: isDeleted ? 'deleted' : liveState,
    schedule: pipeline.schedule?.cron,
    nextRun: nextMs === undefined ? undefined : new Date(nextMs).toISOString(),
    lastRun: runs[0]?.number,
    status: runs[0]?.status,
    alert: finished?.fault?.message ?? finished?.anomalies?.[0],
  }
}

const switches = [
  ['restore', 'Restore a deleted pipeline.', 'pipeline-editor', { isDeleted: false }],
  ['pause', 'Suspend the schedule of a pipeline.', 'pipeline-runner', { isPaused: true }],
  ['resume', 'Resume the schedule of a pipeline.', 'pipeline-runner', { isPaused: false }],
] as const

export const pipelineCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'pipeline project list',
    summary: 'List your projects and your roles in them.',
    role: 'user',
    http: { method: 'GET', path: '/pipeline-projects' },
    async run(_, { node, caller }) {
      const names = await askCatalog(node, (ref) => ref.ask('projects'))
      return names
        .map((name) => ({
          name,
          roles: Object.keys(roles).filter((role) => hasProjectRole(node, caller, role, name)),
        }))
        .filter((project) => project.roles.length > 0)
    },
  }),
  defineCommand({
    name: 'pipeline project create',
    summary: 'Create a project.',
    role: 'pipeline-owner',
    parameters: { name: param.text('project name') },
    http: { method: 'POST', path: '/pipeline-projects', status: 201 },
    async run({ name }, { node }) {
      checkName('project', name)
      await askCatalog(node, (ref) => ref.ask('addProject', name))
      return { name }
    },
  }),
  defineCommand({
    name: 'pipeline schema',
    summary: 'Print the JSON Schema of a pipeline definition.',
    role: 'public',
    http: { method: 'GET', path: '/pipelines/schema.json' },
    run: async () => (await import('../definition/schema.ts')).jsonSchema(),
    render: (schema) => JSON.stringify(schema, undefined, 2),
  }),
  projectCommand({
    name: 'pipeline list',
    summary: 'List the pipelines of a project.',
    role: 'pipeline-viewer',
    parameters: { deleted: param.flag('include deleted pipelines') },
    http: { method: 'GET', path: '/pipelines' },
    async run({ deleted }, { node, project }) {
      return (await listPipelines(node, project, 3))
        .filter(({ isDeleted }) => deleted || !isDeleted)
        .map(summaryOf)
    },
  }),
  projectCommand({
    name: 'pipeline save',
    summary: 'Validate a definition and save it as a new version.',
    role: 'pipeline-editor',
    parameters: {
      definition,
      message: param.option(param.text('what has changed')),
      baseVersion: versionNumber('fail unless this is the latest version; 0 for a new pipeline'),
      strict: param.flag('has no effect: every new pipeline is strict'),
    },
    http: { method: 'POST', path: '/pipelines', status: 201 },
    async run(input, { app, node, project, caller, signal }) {
      const text = input.definition.text()
      const options = {
        author: caller.id,
        message: input.message?.slice(0, 500),
        baseVersion: input.baseVersion,
        signal,
      }
      const saved = await savePipeline(node, project, text, options)
      const details = { version: saved.version, sha256: hash('sha256', text) }
      app.audit({ action: 'pipeline version', caller, resource: `${project}/${saved.name}`, details })
      return saved
    },
  }),
  projectCommand({
    name: 'pipeline validate',
    summary: 'Check a definition against its sources.',
    role: 'pipeline-editor',
    risk: 'low',
    parameters: { definition, params },
    http: { method: 'POST', path: '/pipelines/validate' },
    async run(input, { environment, signal, pipeline }) {
      const text = input.definition.text()
      const name = (await parseDefinition(text)).pipeline?.name
      const checkpoints = name === undefined ? undefined : (await pipeline(name).find())?.checkpoints
      return validatePipeline(text, { environment, signal, checkpoints, params: input.params })
    },
    render: validationText,
    exitCode: ({ isValid }) => Number(!isValid),
  }),
  projectCommand({
    name: 'pipeline dry-run',
    summary: 'Run a definition on samples, without writing.',
    role: 'pipeline-editor',
    parameters: {
      definition,
      params,
      limit,
      given: param.option(
        jsonCheckedLater<DryRunOptions['given']>('{TASK: {rows}} to use instead of sources'),
      ),
    },
    http: { method: 'POST', path: '/pipelines/dry-run' },
    run: async (input, { environment, signal }) =>
      dryRunPipeline(await parsePipeline(input.definition.text()), { ...input, environment, signal }),
    render: dryRunText,
    exitCode: ({ isSuccess }) => Number(!isSuccess),
  }),
  projectCommand({
    name: 'pipeline show',
    summary: 'Show the definition of a pipeline.',
    role: 'pipeline-viewer',
    parameters: { name: pipelineName, at: versionNumber('an earlier version') },
    http: { method: 'GET', path: '/pipelines/:name' },
    async run({ name, at }, { pipeline }): Promise<PipelineDetails> {
      const info = await pipeline(name).info(Infinity)
      const version = at ?? info.version
      const text = (await pipeline(name).ask((ref) => ref.ask('versions'))).find(
        (each) => each.version === version,
      )?.text
      if (text === undefined) {
        throw new Fault('version-unknown', `"${name}" has no version ${version}`, {
          hint: 'See "pipeline versions".',
        })
      }
      const parsed = version === info.version ? info.pipeline : await parsePipeline(text)
      const hasWebhook = info.webhookHash !== undefined
      return {
        ...summaryOf(info),
        version,
        text,
        pipeline: parsed,
        lastSuccess: info.runs.find(({ status }) => status === 'succeeded')?.number,
        hasWebhook,
        recipients: info.recipients ?? [],
        ...(info.resultRecipients && { resultRecipients: info.resultRecipients }),
        partlyLoaded: info.partlyLoaded,
      }
    },
    render: ({ text }) => text,
  }),
  projectCommand({
    name: 'pipeline versions',
    summary: 'List the versions of a pipeline.',
    role: 'pipeline-viewer',
    parameters: { name: pipelineName },
    http: { method: 'GET', path: '/pipelines/:name/versions' },
    async run({ name }, { pipeline }) {
      const versions = await pipeline(name).ask((ref) => ref.ask('versions'))
      return versions.toReversed().map(({ version, author, message, savedMs }) => ({
        version,
        saved: new Date(savedMs).toISOString(),
        author,
        message,
      }))
    },
  }),
  projectCommand({
    name: 'pipeline delete',
    summary: 'Cancel and hide a pipeline; it can be restored.',
    details: 'Its replication slots and MQTT sessions are dropped.',
    role: 'pipeline-editor',
    parameters: { name: pipelineName },
    http: { method: 'DELETE', path: '/pipelines/:name' },
    async run({ name }, { pipeline, signal }) {
      const client = pipeline(name)
      await client.ask((ref) => ref.ask('configure', { isDeleted: true }))
      const running = (await client.info(Infinity)).runs.find(({ status }) => status === 'running')
      if (running !== undefined) await client.wait(running.number, signal)
      return { name, state: 'deleted', warnings: await client.releaseSources(signal) }
    },
  }),
  ...switches.map(([verb, summary, role, settings]) =>
    projectCommand({
      name: `pipeline ${verb}`,
      summary,
      role,
      parameters: { name: pipelineName },
      http: { method: 'POST', path: `/pipelines/:name/${verb}` },
      async run({ name }, { pipeline }) {
        await pipeline(name).ask((ref) => ref.ask('configure', settings))
        return summaryOf(await pipeline(name).info(3))
      },
    }),
  ),
  projectCommand({
    name: 'pipeline reset',
    summary: 'Forget cursors and known columns, so that the next run reads everything.',
    role: 'pipeline-editor',
    parameters: { name: pipelineName },
    http: { method: 'POST', path: '/pipelines/:name/reset' },
    run: ({ name }, { pipeline, signal }) => pipeline(name).reset(signal),
  }),
  projectCommand({
    name: 'pipeline lineage',
    summary: 'Show which datasets of a project derive from which.',
    role: 'pipeline-viewer',
    http: { method: 'GET', path: '/pipeline-projects/:project/lineage' },
    async run(_, { node, project }) {
      return (await listPipelines(node, project, 0)).flatMap(({ pipeline, isDeleted }) =>
        isDeleted ? [] : lineageOf(pipeline),
      )
    },
  }),
]
