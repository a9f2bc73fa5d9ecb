// Commands for connections, uploaded files and the inspection of sources.
import { writeFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { defineCommand, Fault, param } from 'troupe'
import { vault } from 'troupe/identity'
import { getConnector, listConnectors } from '../connectors/catalog.ts'
import { isRecord } from '../data/json.ts'
import { checkOptions, hidePassword, impliedOptions } from '../execution/endpoint.ts'
import { checkName, connectionSecret } from '../execution/environment.ts'
import { describeSource, inWorkspace, previewSource, querySource } from '../execution/inspect.ts'
import { listPipelines } from '../orchestration/pipeline-client.ts'
import { deleteUpload, publishUpload } from '../storage/replaced-files.ts'
import type { PipelineInfo } from '../orchestration/pipeline-actor.ts'
import { listFiles, requireFile, uploadProblem } from '../storage/project-files.ts'
import { limit } from './parameters.ts'
import { projectCommand } from './project-command.ts'
import { previewText } from './render.ts'
import type { AppCommand } from 'troupe'
import type { Endpoint } from '../definition/pipeline.ts'
import type { PipelinesConfig } from '../execution/environment.ts'

export interface ConnectionView {
  readonly name: string
  readonly connector: string
  /** Secrets are `***`. */
  readonly options: Readonly<Record<string, unknown>>
  /** In a list: the pipelines that use it, if there are any. */
  readonly pipelines?: readonly string[]
}

const connectionName = param.text('connection name')
const objectParam = (summary: string) =>
  param.json<Endpoint>(summary, {
    '~standard': {
      version: 1,
      vendor: 'troupe',
      validate: (value) => (isRecord(value) ? { value } : { issues: [{ message: 'Expected an object' }] }),
    },
  })
const source = objectParam('the source, such as {connection: "shop", table: "orders"}')

function viewOf(name: string, { connector = '', ...options }: Endpoint): ConnectionView {
  const specs = listConnectors().find((each) => each.name === connector)?.options ?? {}
  const shown = Object.entries(options).map(([option, value]): [string, unknown] => {
    if (specs[option] === undefined || specs[option].isSecret === true) return [option, '***']
    return [option, typeof value === 'string' ? hidePassword(value) : value]
  })
  return { name, connector, options: Object.fromEntries(shown) }
}

function usersOf(connection: string, all: readonly PipelineInfo[]): Pick<ConnectionView, 'pipelines'> {
  const users = all.filter(
    ({ pipeline, isDeleted }) =>
      !isDeleted &&
      Object.values(pipeline.tasks).some(({ read, write }) => (read ?? write)?.connection === connection),
  )
  return users.length === 0 ? {} : { pipelines: users.map(({ name }) => name) }
}

export const connectorCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'connector types',
    summary: 'List the connectors with their options and delivery guarantees.',
    role: 'user',
    http: { method: 'GET', path: '/connectors/types' },
    run: () =>
      listConnectors().map(({ name, title, guarantees, options }) => ({ name, title, guarantees, options })),
    render(connectors) {
      const parts = connectors.map(({ name, title, guarantees, options }) => [
        `${name}: ${title}`,
        ...Object.entries(guarantees).map(([use, text]) => `  ${use}: ${text}`),
        ...Object.entries(options).map(([option, { summary }]) => `    ${option.padEnd(16)} ${summary}`),
      ])
      return parts.map((lines) => lines.join('\n')).join('\n\n')
    },
  }),
  projectCommand({
    name: 'connector list',
    summary: 'List the connections of a project, without their secrets.',
    role: 'pipeline-viewer',
    http: { method: 'GET', path: '/connectors' },
    async run(_, { node, project, environment }) {
      const prefix = connectionSecret(project, '')
      const names = (await vault(node).list()).flatMap(({ name }) =>
        name.startsWith(prefix) ? name.slice(prefix.length) : [],
      )
      const pipelines = await listPipelines(node, project, 0)
      return Promise.all(
        Array.from(names.toSorted(), async (name) => ({
          ...viewOf(name, await environment.connection(name, undefined)),
          ...usersOf(name, pipelines),
        })),
      )
    },
  }),
  projectCommand({
    name: 'connector save',
    summary: 'Store a connection in the vault, replacing one of the same name.',
    role: 'pipeline-owner',
    parameters: {
      name: connectionName,
      connector: param.text('such as postgres'),
      options: objectParam('its address and credentials'),
      test: param.flag('store nothing, and only list the tables or read the file with these options'),
    },
    http: { method: 'POST', path: '/connectors', status: 201 },
    async run({ name, connector, options: given, test }, { node, project, environment, signal }) {
      const options = { ...given, ...impliedOptions(getConnector(connector), given) }
      checkOptions(getConnector(connector), options, 'connection')
      if (typeof options['path'] === 'string') environment.resolvePath(options['path'])
      if (test) {
        const connection = (): Promise<Endpoint> => Promise.resolve({ ...options, connector })
        await describeSource({ connection: name }, { environment: { ...environment, connection }, signal })
        return viewOf(name, { ...options, connector })
      }
      await vault(node).set(
        connectionSecret(project, checkName('connection', name)),
        JSON.stringify({ ...options, connector }),
      )
      return viewOf(name, { ...options, connector })
    },
  }),
  projectCommand({
    name: 'connector delete',
    summary: 'Delete a connection, and name the pipelines that use it.',
    role: 'pipeline-owner',
    parameters: { name: connectionName },
    http: { method: 'DELETE', path: '/connectors/:name' },
    async run({ name }, { node, project, environment }) {
      await environment.connection(name, undefined)
      const users = usersOf(name, await listPipelines(node, project, 0))
      return { name, isDeleted: await vault(node).remove(connectionSecret(project, name)), ...users }
    },
  }),
  projectCommand({
    name: 'connector schema',
    summary: 'Show the tables, columns and keys of a source.',
    role: 'pipeline-editor',
    risk: 'low',
    parameters: { source },
    http: { method: 'POST', path: '/connectors/schema' },
    run: (input, { environment, signal }) => describeSource(input.source, { environment, signal }),
    render: (tables) =>
      tables
        .map(
          ({ name, columns }) => `${name} (${columns.map((each) => `${each.name} ${each.type}`).join(', ')})`,
        )
        .join('\n'),
  }),
  projectCommand({
    name: 'connector preview',
    summary: 'Show the first rows of a source, without consuming them.',
    role: 'pipeline-editor',
    parameters: { source, limit },
    http: { method: 'POST', path: '/connectors/preview' },
    run: (input, { environment, signal }) =>
      previewSource(input.source, { environment, signal, limit: input.limit }),
    render: previewText,
  }),
  projectCommand({
    name: 'connector query',
    summary: 'Run a DuckDB query over copies of the tables of a source.',
    role: 'pipeline-editor',
    parameters: { source, sql: param.text('one SELECT'), limit, explain: param.flag('show the plan') },
    http: { method: 'POST', path: '/connectors/query' },
    run: (input, { environment, signal }) =>
      querySource(input.source, input.sql, { ...input, environment, signal }),
    render: previewText,
  }),
  projectCommand({
    name: 'pipeline file list',
    summary: "List a project's files, the most recently changed first.",
    role: 'pipeline-editor',
    http: { method: 'GET', path: '/pipeline-projects/:project/files' },
    async run(_, { app, environment }) {
      const isShared = app.cluster.isStandalone || (app.config as PipelinesConfig).files !== undefined
      const warning = 'Only this node has these files. Set pipelines.files to a folder that all nodes share.'
      return { files: await listFiles(environment), ...(!isShared && { warning }) }
    },
  }),
  projectCommand({
    name: 'pipeline file delete',
    summary: "Delete one of a project's files, with its replaced versions.",
    role: 'pipeline-editor',
    parameters: { path: param.text('its path in the project') },
    http: { method: 'DELETE', path: '/pipeline-projects/:project/files' },
    async run({ path }, { environment }) {
      await deleteUpload(environment, await requireFile(environment, path))
      return { path, isDeleted: true }
    },
  }),
  projectCommand({
    name: 'pipeline upload',
    summary: "Copy a file into a project's folder, replacing one of the same name.",
    role: 'pipeline-editor',
    parameters: {
      file: param.content('the file'),
      path: param.option(param.text('its path in the project; default its name')),
    },
    http: { method: 'POST', path: '/pipeline-projects/:project/files', status: 201 },
    run: ({ file, path = basename(file.name) }, { environment }) =>
      inWorkspace({ environment }, async (workspace) => {
        const temporary = workspace.file('upload')
        await writeFile(temporary, file.bytes)
        await publishUpload(environment, temporary, environment.resolvePath(path)).catch((error: unknown) => {
          throw new Fault('upload-failed', `Cannot store "${path}": ${uploadProblem(error)}`, {
            hint: 'Use another path.',
          })
        })
        return { path, bytes: file.bytes.length }
      }),
  }),
]
