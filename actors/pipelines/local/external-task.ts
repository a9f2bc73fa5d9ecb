// Runs single tasks for another scheduler. Tasks run in parallel processes, so their state is in files, not a journal.
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from 'troupe'
import { consumersOf, cursorOf, sourcesOf } from '../definition/graph.ts'
import { resolveParams, variablesOf } from '../definition/variables.ts'
import { runAttempt, settleSource, timeoutOf } from '../execution/attempt.ts'
import { formerCheckpoints } from '../execution/checkpoint.ts'
import { isIncremental, resolveEndpoint } from '../execution/endpoint.ts'
import { localEnvironment, groupIdOf, taskIdOf } from '../execution/environment.ts'
import { inWorkspace } from '../execution/inspect.ts'
import { publishFile } from '../storage/files.ts'
import { loadPipelineFile, prepareStateFolder } from './pipeline-file.ts'
import { hasEmptied } from '../execution/baseline.ts'
import type { Params } from '../definition/pipeline.ts'
import type { Outcome, TaskJob } from '../execution/attempt.ts'
import type { Checkpoint } from '../execution/checkpoint.ts'

/** Runs after all tasks: it stores the checkpoints and removes the results of the previous run. */
export const commitTask = '_commit'

interface ExternalTask {
  readonly file: string
  readonly task: string
  readonly run: string
  readonly time: string
  readonly params?: Params | undefined
  readonly data?: string | undefined
  /** Warn instead of failing with `rows-missing`. */
  readonly accept?: boolean | undefined
}

interface Committed {
  readonly runId: string
  readonly checkpoints: Record<string, Checkpoint | undefined>
}

export async function runExternalTask(
  request: ExternalTask,
  signal: AbortSignal,
  log: (line: string) => void,
): Promise<string> {
  const { pipeline, folder, stateFolder } = await loadPipelineFile(request.file, request.data)
  const logicalMs = Date.parse(request.time)
  if (
    Number.isNaN(logicalMs) ||
    (request.task !== commitTask && !Object.hasOwn(pipeline.tasks, request.task))
  ) {
    throw new Fault('task-unknown', `Cannot run the task "${request.task}" at "${request.time}"`, {
      hint: 'Give a task of the pipeline and an ISO 8601 time, or export the DAG again.',
    })
  }
  prepareStateFolder(stateFolder)
  const environment = localEnvironment(folder, stateFolder)
  const runId = `external/${hash('sha1', `${stateFolder}/${request.run}`)}`
  const outcomeFile = (name: string): string => join(stateFolder, 'artifacts', runId, `${name}.json`)
  const committedFile = join(stateFolder, 'external-v1.json')
  const committed = (await readJson(committedFile)) as Committed | undefined
  const params = resolveParams(pipeline, request.params)

  async function outcomeOf(name: string): Promise<Outcome> {
    const outcome = await readJson(outcomeFile(name))
    if (outcome !== undefined) return outcome
    throw new Fault('artifact-missing', `The task "${name}" has no result in this run`, {
      hint: 'Run it first.',
    })
  }
  async function jobOf(name: string): Promise<TaskJob> {
    const task = pipeline.tasks[name] ?? {}
    const inputs = await Promise.all(
      (task.inputs ?? []).map(async (input) => [input, (await outcomeOf(input)).output] as const),
    )
    return {
      project: 'default',
      name,
      task,
      params,
      // A retry repeats a load, but rows that were read again are a new one.
      runId: task.write === undefined ? runId : `${runId}/${hash('sha1', JSON.stringify(inputs))}`,
      taskId: taskIdOf(stateFolder, name),
      groupId: groupIdOf(stateFolder),
      inputs: Object.fromEntries(inputs),
      connections: pipeline.connections,
      variables: variablesOf(pipeline, params, logicalMs, logicalMs),
      checkpoint: committed?.checkpoints[name],
      formerCheckpoints: formerCheckpoints(committed?.checkpoints ?? {}, pipeline, name),
      consumers: task.read && consumersOf(pipeline, name),
      sourceCursor: task.write && cursorOf(pipeline, name),
      ...timeoutOf(pipeline, task),
      timeZone: pipeline.timeZone,
    }
  }

  async function comparisonOf({ name, connections, variables }: TaskJob): Promise<Partial<TaskJob>> {
    let isIncrement = false
    const emptiedSources: string[] = []
    for (const [source, task] of pipeline.tasks[name]?.write ? sourcesOf(pipeline, name) : []) {
      const { read } = task
      if (read && isIncremental(await resolveEndpoint(read, 'read', { environment, connections, variables })))
        isIncrement = true
      else if (hasEmptied(task, (await outcomeOf(source)).checkpoint)) emptiedSources.push(source)
    }
    return {
      onMissing: request.accept === true ? 'warn' : 'fail',
      isIncrement,
      emptiedSources,
    }
  }

  if (request.task !== commitTask) {
    const job = await jobOf(request.task)
    const outcome = await runAttempt({ ...job, ...(await comparisonOf(job)) }, environment, signal, log)
    if (outcome.rejected !== undefined)
      log(`Rejected rows: ${join(stateFolder, 'artifacts', outcome.rejected.key)}`)
    if (outcome.fault?.code === 'rows-missing')
      throw new Fault('rows-missing', outcome.fault.message, {
        hint: 'The last result is kept. Check the source, and run its task again. If the data is right, repeat this command with --accept.',
      })
    if (outcome.fault !== undefined) throw Fault.from(outcome.fault)
    await writeJson(outcomeFile(request.task), outcome)
    return `${request.task}: ${outcome.output?.rows ?? 0} rows`
  }
  const checkpoints: Committed['checkpoints'] = {}
  for (const name of Object.keys(pipeline.tasks)) checkpoints[name] = (await outcomeOf(name)).checkpoint
  await writeJson(committedFile, { runId, checkpoints })
  if (committed !== undefined && committed.runId !== runId) {
    await rm(join(stateFolder, 'artifacts', committed.runId), { recursive: true, force: true })
  }
  for (const [name, checkpoint] of Object.entries(checkpoints)) {
    if (checkpoint?.position !== undefined)
      await settleSource(await jobOf(name), checkpoint.position, environment, signal)
  }
  return 'The run is committed'
}

async function readJson(file: string): Promise<object | undefined> {
  return existsSync(file) ? (JSON.parse(await readFile(file, 'utf8')) as object) : undefined
}

function writeJson(file: string, value: object): Promise<void> {
  return inWorkspace({}, async (workspace) => {
    const temporary = workspace.file('json')
    await writeFile(temporary, JSON.stringify(value))
    await publishFile(temporary, file)
  })
}
