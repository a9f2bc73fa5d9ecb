// Finds the errors of a pipeline before it runs, by binding every task to the columns of its sources.
import { Fault } from 'troupe'
import { changeColumn, nameList, quoteName } from '../data/columns.ts'
import { sourcesOf, taskOrder } from '../definition/graph.ts'
import { nextScheduled, parseDefinition } from '../definition/parse.ts'
import { kindOf } from '../definition/pipeline.ts'
import { resolveParams, variablesOf } from '../definition/variables.ts'
import { evaluate } from './dry-run.ts'
import { hidePassword, isIncremental, replacesEarlierRuns, resolveEndpoint } from './endpoint.ts'
import { localEnvironment } from './environment.ts'
import { inWorkspace } from './inspect.ts'
import { partialQueryProblem } from './partial-queries.ts'
import { overlaps } from './targets.ts'
import { capturesChanges } from '../connectors/catalog.ts'
import type { Column } from '../data/columns.ts'
import type { Issue, Pipeline } from '../definition/pipeline.ts'
import type { DryRunOptions, DryRunTask, EvaluateOptions } from './dry-run.ts'
import type { Resolved } from './endpoint.ts'

export interface Validation {
  readonly isValid: boolean
  readonly issues: readonly Issue[]
  /** Set if the structure is valid, even if a task is not. */
  readonly pipeline: Pipeline | undefined
  readonly text: string
  /** The output of each task; empty if it is not known before a run. */
  readonly columns: Readonly<Record<string, readonly Column[]>>
  /** The sources that read only new rows. */
  readonly incremental: readonly string[]
}

export interface ValidateOptions extends DryRunOptions {
  /** Report a source that cannot be read now as a warning. */
  readonly allowUnreadable?: boolean
}

/** @param source YAML, JSON or an object */
export function validatePipeline(source: unknown, options: ValidateOptions = {}): Promise<Validation> {
  return validateDefinition(source, options)
}

/** Like `validatePipeline`, with the options that are not public. */
export async function validateDefinition(
  source: unknown,
  options: ValidateOptions & EvaluateOptions,
): Promise<Validation> {
  const { pipeline, text, locate, issues: syntax } = await parseDefinition(source)
  if (pipeline === undefined)
    return { isValid: false, issues: syntax, pipeline, text, columns: {}, incremental: [] }
  const { environment = localEnvironment() } = options
  const variables = variablesOf(pipeline, resolveParams(pipeline, options.params), 0, Date.now())
  const scope = { environment, variables, connections: pipeline.connections }
  const issues = environment.isConfined ? credentialIssues(pipeline) : []
  if (pipeline.schedule !== undefined && nextScheduled(pipeline, Date.now()) === undefined)
    issues.push({
      severity: 'warning',
      path: 'schedule',
      message: 'This schedule never occurs, because no future date fits it',
    })
  const evaluated = await evaluate(pipeline, 'validate', options).catch((error: unknown) => {
    if (options.allowUnreadable !== true || !Fault.is(error) || error.code !== 'inspection-expired')
      throw error
    issues.push({
      severity: 'warning',
      path: 'tasks',
      message: `The columns were not checked. ${error.message}`,
    })
    return []
  })
  const results = new Map(evaluated.map((result) => [result.name, result]))
  const endpoints = new Map<string, Resolved>()

  for (const [name, task] of taskOrder(pipeline)) {
    const report = (severity: Issue['severity'], message: string): number =>
      issues.push({ severity, path: `tasks.${name}.${kindOf(task)}`, message })
    const endpoint = task.read ?? task.write
    try {
      if (endpoint !== undefined)
        endpoints.set(name, await resolveEndpoint(endpoint, task.read ? 'read' : 'write', scope))
    } catch (error) {
      if (!Fault.is(error)) throw error
      report('error', `${error.message}. ${error.hint}`)
      continue
    }
    const result = results.get(name)
    if (result === undefined) continue
    if (result.fault !== undefined) {
      const mayBeLate = options.allowUnreadable === true || task.after !== undefined
      const isTolerated = task.read !== undefined && mayBeLate && result.fault.code !== 'column-unknown'
      report(
        isTolerated ? 'warning' : 'error',
        `${result.fault.message.replace(/[.!]$/, '')}. ${result.fault.hint}`,
      )
    } else if (result.status === 'skipped')
      report('error', 'An input has no rows to pass on; list it under after')
    else if (task.write !== undefined) {
      const sources = sourcesOf(pipeline, name).flatMap(([each]) => endpoints.get(each) ?? [])
      const problem = sinkProblem(task.write, endpoints.get(name), sources, result)
      if (problem !== undefined) report(...problem)
      const { mode, key } = endpoints.get(name)?.options ?? {}
      const isOfEntities = task.inputs?.some(
        (input) => pipeline.tasks[input]?.read && endpoints.get(input)?.connector.name === 'entities',
      )
      if (isOfEntities && mode === 'upsert' && Array.isArray(key) && !key.includes('_key'))
        report('error', 'A deleted entity has only its _key, so its row could not be found. Use key: [_key].')
    } else if (result.columns.length === 0 && ['read', 'javascript', 'python'].includes(kindOf(task))) {
      report('warning', 'Its columns are known only in a run, so later tasks are checked for syntax only')
    }
  }
  issues.push(...sharedTableIssues(pipeline, endpoints))
  const incremental = [...endpoints]
    .filter(([name, each]) => pipeline.tasks[name]?.read && isIncremental(each))
    .map(([name]) => name)
  for (const { name, fault, status } of incremental.length === 0 ? [] : evaluated) {
    if (pipeline.tasks[name]?.sql === undefined || fault !== undefined || status === 'skipped') continue
    const message = await inWorkspace({ environment }, (workspace) =>
      partialQueryProblem(workspace, pipeline, name, { incremental, variables }),
    )
    if (message !== undefined) issues.push({ severity: 'error', path: `tasks.${name}.sql`, message })
  }
  return {
    isValid: issues.every(({ severity }) => severity !== 'error'),
    issues: issues.map(locate),
    pipeline,
    text,
    columns: Object.fromEntries([...results].map(([name, { columns }]) => [name, columns])),
    incremental,
  }
}

/** A sink that replaces its table, or applies a snapshot to it, deletes the rows of the other sinks there. */
function* sharedTableIssues(pipeline: Pipeline, endpoints: ReadonlyMap<string, Resolved>): Generator<Issue> {
  const sinks = [...endpoints].filter(([name]) => pipeline.tasks[name]?.write !== undefined)
  const follows = (later: string, earlier: string): boolean =>
    taskOrder(pipeline, [later]).some(([name]) => name === earlier)
  for (const [name, sink] of sinks) {
    const { mode, table } = sink.options
    const isCaptured = sourcesOf(pipeline, name).some(([each]) =>
      capturesChanges(endpoints.get(each)?.connector),
    )
    if (mode !== 'replace' && !(mode === 'upsert' && isCaptured)) continue
    const [other] =
      sinks.find(
        ([each, resolved]) =>
          each !== name && overlaps(sink, resolved) && (isCaptured || !follows(each, name)),
      ) ?? []
    if (other === undefined) continue
    yield {
      severity: !isCaptured && follows(name, other) ? 'warning' : 'error',
      path: `tasks.${name}.write`,
      message: `It would delete the rows that "${other}" writes to "${String(table)}". Give each sink its own scope, such as scope: {source: ${name}}.`,
    }
  }
}

/** Combinations of sources and sinks that would lose rows. */
function sinkProblem(
  write: Readonly<Record<string, unknown>>,
  sink: Resolved | undefined,
  sources: readonly Resolved[],
  { columns }: DryRunTask,
): [Issue['severity'], string] | undefined {
  const isCaptured = sources.some(({ connector }) => capturesChanges(connector))
  if (replacesEarlierRuns(write, sink) && sources.some(isIncremental)) {
    return [
      'error',
      'Each run would replace the target with only the new rows. Append, upsert, or put ${run.id} in the path.',
    ]
  }
  if (
    write['mode'] === 'append' &&
    /\$\{run\.(date|time)\}/.test(JSON.stringify(write['scope'] ?? {})) &&
    !sources.some(isIncremental)
  )
    return ['error', 'Repeating a run would append the rows of its scope again. Use mode: replace.']
  if (isCaptured && write['mode'] === 'upsert' && sources.filter(isIncremental).length > 1)
    return [
      'error',
      'A snapshot of one source would delete the rows of the others. Give each its own sink and scope.',
    ]
  if (!isCaptured || write['mode'] !== 'upsert' || columns.length === 0) return undefined
  if (!columns.some(({ name }) => name === changeColumn))
    return ['error', `Keep the column ${changeColumn}, or deleted rows would be written as empty ones`]
  const key = (sink?.options['key'] ?? []) as readonly string[]
  const primary = columns.filter(({ isKey }) => isKey === true)
  const other = columns.find(
    ({ name, isKey, postgresType }) => key.includes(name) && isKey !== true && postgresType !== undefined,
  )
  if (other === undefined || primary.length === 0) return undefined
  return [
    'error',
    `Captured changes lack the earlier value of ${quoteName(other.name)}, so updates and deletes would leave old rows in the target. Use the primary key ${nameList(primary)} as the key.`,
  ]
}

/** A server keeps every version and shows it to viewers. */
function credentialIssues({ connections = {} }: Pipeline): Issue[] {
  return Object.entries(connections).flatMap(([name, options]) =>
    Object.entries(options).flatMap(([option, value]): Issue[] => {
      const text = JSON.stringify(value)
      const isSecret = /password|token|secret|headers/i.test(option) || hidePassword(text) !== text
      if (!isSecret || text.includes('${env.')) return []
      const message =
        'A saved definition must not contain credentials. Use ${env.NAME} here and "connector save" on the server.'
      return [{ severity: 'error', path: `connections.${name}.${option}`, message }]
    }),
  )
}
