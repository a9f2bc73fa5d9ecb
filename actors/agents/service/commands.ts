// Commands that generate, review and evaluate pipelines.
import { defineCommand, param } from 'troupe'
import { jsonCheckedLater } from '../../shared/checked-later.ts'
import { requireModel, setupFlags } from '../config.ts'
import { openProject } from './generations.ts'
import { renderGeneration, renderMessage } from './render.ts'
import type { Endpoint } from 'troupe/pipelines'
import type { TeamMessage } from '../generation/record.ts'
import type { Context, GenerationView } from './generations.ts'

const access = { role: 'user', details: 'Requires the role pipeline-editor in the project.' }
const inProject = { project: param.optionOr(param.text('project name'), 'default') }
const byId = { id: param.text('request id'), ...inProject }
const pipelineName = param.option(param.text('pipeline name; an existing pipeline gets a new version'))
const upload = param.option(
  param.content('a SQLite, CSV, JSON, Parquet or XLSX file to copy into the project'),
)
const stored = param.option(param.text("one of the project's files or connections"))
const requestParameters = {
  request: param.words('what the pipeline should produce, in English or Russian'),
  name: pipelineName,
  target: param.option(param.text('the file or connection to write to; default output/NAME.csv')),
  table: param.option(param.text('the table to write, if the target is a database')),
  with: param.repeated(param.text('a further file or connection of the project to read')),
  sources: param.option(
    jsonCheckedLater<Endpoint[]>(
      'further sources with their options, such as [{"path": "pay.csv", "hide": ["salary"]}]',
    ),
  ),
  full: param.optional(param.flag('let the request choose the mode, cursor and schedule; default true')),
  explore: param.optional(
    param.flag("send masked values of the sources to the model's provider; default agents.explore"),
  ),
  strict: param.flag('has no effect: every new pipeline is strict'),
  timeZone: param.option(param.text('the time zone of a new pipeline or schedule; default UTC')),
  revise: param.option(param.text('the saved pipeline to change')),
  repair: param.option(
    param.count('with --revise, the failed run to repair', { min: 1, max: Number.MAX_SAFE_INTEGER }),
  ),
  draft: param.option(param.text('the request whose draft to change')),
  image: param.option(param.content('a diagram, for a vision model')),
  ...inProject,
}

const generate = defineCommand({
  ...access,
  name: 'pipeline generate',
  summary: 'Have agents build and test a pipeline, and show their work.',
  examples: ['pipeline generate "monthly revenue by country" --source chinook.sqlite'],
  parameters: {
    ...requestParameters,
    source: upload,
    from: stored,
    approve: param.flag('save an accepted pipeline without review'),
  },
  async *run(input, context: Context): AsyncGenerator<TeamMessage | GenerationView> {
    const generations = await openProject(context, input.project, 'pipeline generate')
    const id = await generations.start({ ...input, file: input.source, source: input.from })
    let shown = 0
    for await (const { messages, status } of generations.follow(id)) {
      yield* messages.slice(shown)
      shown = messages.length
      if (status === 'ready' && input.approve)
        await context.app.call('pipeline approve', { id, project: input.project }, { caller: context.caller })
    }
    yield await generations.get(id)
  },
  render: (record) => ('status' in record ? renderGeneration(record) : renderMessage(record)),
  exitCode: (record) => Number('status' in record && ['failed', 'rejected'].includes(record.status)),
})

const start = defineCommand({
  ...access,
  name: 'agents start',
  summary: 'Start generating a pipeline and return the request id.',
  parameters: { ...requestParameters, source: stored, file: upload },
  http: { method: 'POST', path: '/pipelines/generate', status: 202 },
  async run(input, context: Context) {
    const generations = await openProject(context, input.project, 'agents start')
    return { id: await generations.start(input) }
  },
})

const show = defineCommand({
  ...access,
  name: 'agents show',
  summary: "Show a request's messages, pipeline and sample output.",
  parameters: byId,
  http: { method: 'GET', path: '/generations/:id' },
  run: async ({ id, project }, context: Context) =>
    (await openProject(context, project, 'agents show')).get(id),
  render: (record) => [...record.messages.map(renderMessage), renderGeneration(record)].join('\n'),
})

const list = defineCommand({
  ...access,
  name: 'agents ls',
  summary: 'List recent requests for pipelines.',
  parameters: inProject,
  http: { method: 'GET', path: '/generations' },
  run: async ({ project }, context: Context) => (await openProject(context, project, 'agents ls')).list(),
})

const approve = defineCommand({
  ...access,
  name: 'pipeline approve',
  summary: 'Save a generated pipeline as a version.',
  parameters: { ...byId, name: pipelineName, title: param.option(param.text('its title, in any script')) },
  http: { method: 'POST', path: '/generations/:id/approve' },
  run: async ({ id, project, name, title }, context: Context) =>
    (await openProject(context, project, 'pipeline approve')).approve(id, name, title),
  render: ({ name, version }) => `Saved "${name}" as version ${version}.`,
})

const reject = defineCommand({
  ...access,
  name: 'pipeline reject',
  summary: 'Discard a generated pipeline, or stop its agents.',
  parameters: byId,
  http: { method: 'POST', path: '/generations/:id/reject' },
  async run({ id, project }, context: Context) {
    await (await openProject(context, project, 'pipeline reject')).reject(id)
    return { rejected: id }
  },
})

const showModel = defineCommand({
  name: 'agents model',
  summary: "Show the agents' model, or how to configure one.",
  role: 'user',
  risk: 'low',
  run: (_, { app }: Context) => ({ model: app.config.model ?? null, setupFlags }),
  render: ({ model }) => model ?? `No model is configured. For a local Ollama, add: ${setupFlags}`,
})

const evaluation = defineCommand({
  name: 'agents eval',
  summary: 'Score the agents and a single prompt on 30 Chinook tasks.',
  role: 'admin',
  parameters: {
    source: param.content('the Chinook SQLite database'),
    tasks: param.optionOr(param.count('how many tasks to run', { min: 1, max: 30 }), 30),
    ...inProject,
  },
  async *run({ source, tasks, project }, context: Context) {
    requireModel(context.app.config)
    const { evaluate } = await import('../eval/evaluate.ts')
    const generations = await openProject(context, project, 'agents eval')
    yield* evaluate(context, generations, await generations.upload(source), tasks)
  },
  render: ({ task, agents, singlePrompt }) =>
    `agents: ${agents.padEnd(8)} single prompt: ${singlePrompt.padEnd(8)} ${task}`,
})

export const commands = [generate, start, show, list, approve, reject, showModel, evaluation]
