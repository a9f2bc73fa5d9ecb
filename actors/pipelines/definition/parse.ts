// Parses a definition, and checks everything that needs no connection or data.
import { Fault, nextCronTime } from 'troupe'
import { messageOf } from '../data/libraries.ts'
import { dependenciesOf, taskOrder } from './graph.ts'
import { formatIssue, kindOf, namePattern, pipelineTasksMax, scheduleZoneOf, taskKinds } from './pipeline.ts'
import type { Issue, Pipeline, TaskSpec } from './pipeline.ts'

/** Characters in a pipeline definition. */
const definitionLengthMax = 262_144

export interface Parsed {
  /** Undefined if there are issues. */
  readonly pipeline: Pipeline | undefined
  readonly issues: readonly Issue[]
  /** The definition as YAML or JSON. */
  readonly text: string
  /** Adds the line number. */
  locate(this: void, issue: Issue): Issue
}

/** @param source YAML, JSON or an object */
export async function parseDefinition(source: unknown): Promise<Parsed> {
  const [yaml, { schemaIssues }] = await Promise.all([import('yaml'), import('./schema.ts')])
  const text =
    typeof source === 'string'
      ? source.replaceAll(/\r\n?/g, '\n')
      : yaml.stringify(source ?? null, { aliasDuplicateObjects: false })
  if (text.length > definitionLengthMax) {
    throw new Fault('pipeline-too-large', `The definition has more than ${definitionLengthMax} characters`, {
      hint: 'Split it into several pipelines.',
    })
  }
  const lineCounter = new yaml.LineCounter()
  const document = yaml.parseDocument(text, {
    lineCounter,
    prettyErrors: false,
    merge: true,
    logLevel: 'error',
  })
  // YAML would read 007 as 7 and round long numbers.
  yaml.visit(document, {
    Scalar(_, node) {
      if (typeof node.value === 'number' && /^(0\d+|-?\d{16,})$/.test(node.source ?? ''))
        node.value = node.source
    },
  })
  function locate(issue: Issue): Issue {
    if (issue.line !== undefined) return issue
    for (const path = issue.path.split('.'); path.length > 0 && typeof source === 'string'; path.pop()) {
      const node = document.getIn(path, true)
      if (yaml.isNode(node)) return { ...issue, line: lineCounter.linePos(node.range?.[0] ?? 0).line }
    }
    return issue
  }

  let issues: Issue[] = document.errors.slice(0, 1).map(({ message, pos }) => ({
    severity: 'error',
    path: '',
    message,
    line: lineCounter.linePos(pos[0]).line,
  }))
  let value: unknown
  // The round trip through JSON refuses circular aliases.
  if (issues.length === 0)
    issues = issuesThrown('', () => (value = JSON.parse(JSON.stringify(document.toJS())) as unknown))
  if (issues.length === 0) issues = await schemaIssues(value)
  if (issues.length === 0) issues = [...structureIssues(value as Pipeline)]
  if (issues.length > 0 && typeof source === 'string') issues = [...pastingIssues(text), ...issues]
  return {
    pipeline: issues.length === 0 ? (value as Pipeline) : undefined,
    issues: issues.map(locate),
    text,
    locate,
  }
}

/** Parses YAML, JSON or an object. Rejects with `pipeline-invalid`. */
export async function parsePipeline(source: unknown): Promise<Pipeline> {
  const { pipeline, issues } = await parseDefinition(source)
  if (pipeline === undefined) throw pipelineInvalid(issues)
  return pipeline
}

export function pipelineInvalid(issues: readonly Issue[]): Fault {
  const errors = issues.filter(({ severity }) => severity === 'error').slice(0, 10)
  return new Fault('pipeline-invalid', `The pipeline is invalid: ${errors.map(formatIssue).join('; ')}`, {
    hint: 'Correct the definition; "troupe pipeline schema" lists its keys.',
    details: { issues: errors },
  })
}

const error = (path: string, message: string): Issue => ({ severity: 'error', path, message })
const nameRule = 'A name starts with a letter and has up to 48 ASCII letters, digits, _ or -'

/** Causes that the parser's own message does not reveal. */
function* pastingIssues(text: string): Generator<Issue> {
  if (text.trim() === '') yield error('', 'The definition is empty')
  const lines = text.split('\n')
  for (const [pattern, message] of [
    [/^```/, 'Remove the Markdown code fence'],
    [/^ *(-|[\w-]+:)?\u00A0/, 'Replace the no-break space with an ordinary one'],
  ] as const) {
    const index = lines.findIndex((line) => pattern.test(line))
    if (index >= 0) yield { ...error('', message), line: index + 1 }
  }
}

function issuesThrown(path: string, action: () => unknown): Issue[] {
  try {
    action()
    return []
  } catch (thrown) {
    return [error(path, messageOf(thrown))]
  }
}

function* structureIssues(pipeline: Pipeline): Generator<Issue> {
  const names = Object.keys(pipeline.tasks)
  if (!namePattern.test(pipeline.name)) yield error('name', nameRule)
  if (names.length === 0 || names.length > pipelineTasksMax) {
    yield error('tasks', `A pipeline has 1 to ${pipelineTasksMax} tasks`)
    return
  }
  if (new Set(names.map((name) => name.toLowerCase())).size < names.length)
    yield error('tasks', 'Two names differ only in case')
  for (const [name, task] of Object.entries(pipeline.tasks)) {
    if (!namePattern.test(name)) yield error(`tasks.${name}`, nameRule)
    if (name in Object.prototype) yield error(`tasks.${name}`, 'This name is reserved')
    for (const problem of taskProblems(task, names)) yield error(`tasks.${name}`, problem)
  }
  yield* issuesThrown('tasks', () => taskOrder(pipeline))
  const zones = [
    ...zoneIssues('timeZone', pipeline.timeZone),
    ...zoneIssues('schedule', pipeline.schedule?.timeZone),
  ]
  yield* zones
  if (zones.length === 0 && issuesThrown('', () => nextScheduled(pipeline, 0)).length > 0)
    yield error('schedule', cronProblem(pipeline.schedule?.cron ?? ''))
}

function* zoneIssues(path: string, timeZone: string | undefined): Generator<Issue> {
  if (
    timeZone === undefined ||
    issuesThrown('', () => new Intl.DateTimeFormat('en', { timeZone })).length === 0
  )
    return
  const city = `/${timeZone.trim().replaceAll(' ', '_').toLowerCase()}`
  const meant = Intl.supportedValuesOf('timeZone').find((name) => name.toLowerCase().endsWith(city))
  yield error(
    path,
    `"${timeZone.slice(0, 60)}" is not a time zone. Write ${meant ?? 'a name such as Europe/Berlin'}`,
  )
}

function cronProblem(cron: string): string {
  const [time, hour, minute] = /^([01]?\d|2[0-3])[:.]([0-5]\d)$/.exec(cron.trim()) ?? []
  const advice =
    time === undefined
      ? 'Write the minute (0-59), hour (0-23), day, month and weekday, such as 30 7 * * * for every day at 7:30'
      : `For every day at ${time}, write ${Number(minute)} ${Number(hour)} * * *`
  return `"${cron.slice(0, 60)}" is not a schedule. ${advice}`
}

function* taskProblems(task: TaskSpec, names: readonly string[]): Generator<string> {
  const kind = kindOf(task)
  const inputs = task.inputs?.length ?? 0
  if (taskKinds.filter((each) => task[each] !== undefined).length !== 1)
    yield `A task has exactly one of ${taskKinds.join(', ')}`
  else if (kind === 'read' && inputs > (/(?<!\$)\{/.test(String(task.read?.['path'])) ? 1 : 0))
    yield 'A read task has no inputs; use after to order it'
  else if (kind === 'waitMs' ? inputs > 1 : kind !== 'read' && kind !== 'sql' && inputs !== 1)
    yield `A ${kind} task takes one task in inputs`
  if (kind !== 'read' && task.drift !== undefined) yield 'Only a read task has a drift policy'
  for (const name of dependenciesOf(task)) if (!names.includes(name)) yield `There is no task "${name}"`
}

/** The next time of the pipeline's schedule, if it has one. */
export function nextScheduled(pipeline: Pipeline, afterMs: number): number | undefined {
  const { schedule } = pipeline
  return schedule && nextCronTime({ pattern: schedule.cron, timeZone: scheduleZoneOf(pipeline) }, afterMs)
}
