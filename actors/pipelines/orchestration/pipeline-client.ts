// Operations on one pipeline, shared by the server's commands and the local CLI. Requests are retried during a failover.
import { hash, randomUUID } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { Fault, withRetry } from 'troupe'
import { messageOf } from '../data/libraries.ts'
import { criticalPath, dependenciesOf, sourcesOf, taskOrder } from '../definition/graph.ts'
import { nextScheduled, parsePipeline, pipelineInvalid } from '../definition/parse.ts'
import { kindOf } from '../definition/pipeline.ts'
import { resolveParams, substitute, variablesOf } from '../definition/variables.ts'
import { settleSource } from '../execution/attempt.ts'
import { checkName, projectEnvironment, taskIdOf } from '../execution/environment.ts'
import { inWorkspace, previewOf } from '../execution/inspect.ts'
import { readTarget } from '../execution/stored-rows.ts'
import { validateDefinition } from '../execution/validate.ts'
import { openBatch } from '../storage/artifact-store.ts'
import { verifyPipeline } from '../verification/verify.ts'
import { catalogActor } from './catalog-actor.ts'
import { pipelineActor, queuedRunsMax } from './pipeline-actor.ts'
import { durationOf, isFinished } from './pipeline-state.ts'
import { resultsOf } from './results.ts'
import { lastSuccessOf } from './run-order.ts'
import { runActor } from './run-actor.ts'
import { changedKeyIssues } from '../review/changed-key.ts'
import type { Node, RefOf } from 'troupe'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Endpoint, Issue, Params, TaskKind } from '../definition/pipeline.ts'
import type { Preview } from '../execution/inspect.ts'
import type { Verification, VerifyOptions } from '../verification/verify.ts'
import type { PipelineInfo, TriggerRequest } from './pipeline-actor.ts'
import type { RunSummary } from './pipeline-state.ts'
import type { Result } from './results.ts'
import type { TaskState } from './run-state.ts'

export interface TaskView extends Pick<
  TaskState,
  'status' | 'attempt' | 'node' | 'logs' | 'fault' | 'waitingFor'
> {
  readonly name: string
  readonly kind: TaskKind
  readonly dependencies: readonly string[]
  readonly durationMs: number
  readonly rows: number | undefined
  readonly rejected: number
  readonly columns: readonly Column[]
  /** The files that a source has read. */
  readonly files?: readonly string[]
}

export interface RunView extends RunSummary {
  readonly project: string
  readonly pipeline: string
  readonly durationMs: number
  readonly tasks: readonly TaskView[]
  readonly criticalPath: readonly string[]
}

export interface SaveOptions {
  readonly author: string
  readonly message?: string | undefined
  readonly baseVersion?: number | undefined
  readonly params?: Params | undefined
  readonly signal: AbortSignal
}

export interface Saved {
  readonly project: string
  readonly name: string
  readonly version: number
  readonly warnings: readonly Issue[]
}

export function askCatalog<T>(
  node: Node,
  request: (ref: RefOf<typeof catalogActor>) => Promise<T>,
): Promise<T> {
  return withRetry(() => request(node.entity(catalogActor, 'main')))
}

/** Validates a definition and stores it as a new version. */
export async function savePipeline(
  node: Node,
  project: string,
  source: unknown,
  options: SaveOptions,
): Promise<Saved> {
  const { signal, params, ...details } = options
  const { name } = await parsePipeline(source)
  const client = new PipelineClient(node, project, name)
  const environment = projectEnvironment(node, project)
  const current = await client.find()
  const { pipeline, isValid, issues, text, incremental } = await validateDefinition(source, {
    environment,
    checkpoints: current?.checkpoints,
    allowUnreadable: true,
    namesOddValues: true,
    params,
    signal,
  })
  if (pipeline === undefined || !isValid) throw pipelineInvalid(issues)
  const keyIssues = current ? await changedKeyIssues(current.pipeline, pipeline, { environment, signal }) : []
  if (keyIssues.some(({ severity }) => severity === 'error')) throw pipelineInvalid(keyIssues)
  await askCatalog(node, (ref) => ref.ask('addPipeline', { project, name }))
  const version = await client.ask((ref) =>
    ref.ask('save', { pipeline, incremental, text, ...details, isStrict: true }),
  )
  return {
    project,
    name,
    version,
    warnings: [
      ...issues,
      ...keyIssues.map(({ path, message }): Issue => ({ severity: 'warning', path, message })),
    ],
  }
}

export async function listPipelines(node: Node, project: string, runs: number): Promise<PipelineInfo[]> {
  const names = await askCatalog(node, (ref) => ref.ask('pipelines', project))
  const found = await Promise.all(names.map((name) => new PipelineClient(node, project, name).find(runs)))
  return found.filter((info) => info !== undefined)
}

export class PipelineClient {
  readonly #node: Node
  readonly project: string
  readonly name: string

  constructor(node: Node, project: string, name: string) {
    this.#node = node
    this.project = checkName('project', project)
    this.name = checkName('pipeline', name)
  }

  ask<T>(request: (ref: RefOf<typeof pipelineActor>) => Promise<T>): Promise<T> {
    return withRetry(() => request(this.#node.entity(pipelineActor, `${this.project}.${this.name}`)))
  }

  /** With the latest runs, newest first. */
  info(runs = 0): Promise<PipelineInfo> {
    return this.ask((ref) => ref.ask('info', runs))
  }

  find(runs = 0): Promise<PipelineInfo | undefined> {
    return this.info(runs).catch((error: unknown) => {
      if (Fault.is(error) && error.code === 'pipeline-unknown') return undefined
      throw error
    })
  }

  trigger({ requestId = randomUUID(), ...request }: TriggerRequest): Promise<number[]> {
    return this.ask((ref) => ref.ask('trigger', { ...request, requestId: hash('sha1', requestId) }))
  }

  /** With `accepts`, the tasks that have failed with `rows-missing` only warn this time. */
  async rerun(number: number, accepts = false): Promise<void> {
    await this.ask((ref) => ref.ask('rerun', accepts ? { number, accepts } : number))
  }

  /** One run for each scheduled time, or each day, between two dates inclusive. */
  async backfill(
    from: string,
    to: string,
    request: Pick<TriggerRequest, 'caller' | 'params'>,
  ): Promise<number[]> {
    const { pipeline } = await this.info()
    const scheduled = { ...pipeline, schedule: pipeline.schedule ?? { cron: '0 0 * * *' } }
    const dateOf = (ms: number): string => String(variablesOf(pipeline, {}, 0, ms)['run.date'])
    const times = []
    if ([from, to].every((date) => new Date(date).toJSON()?.slice(0, 10) === date)) {
      // Finds midnight in the schedule's time zone.
      let startMs = Date.parse(from) - 86_400_000
      while (dateOf(startMs) < from) startMs += 900_000
      let next = nextScheduled(scheduled, startMs - 1000)
      for (
        ;
        next !== undefined && dateOf(next) <= to && times.length <= queuedRunsMax;
        next = nextScheduled(scheduled, next)
      )
        times.push(next)
    }
    if (times.length > 0 && times.length <= queuedRunsMax)
      return this.trigger({ ...request, trigger: 'backfill', times })
    throw new Fault(
      'range-invalid',
      `"${from}" to "${to}" is not a range with 1 to ${queuedRunsMax} scheduled times`,
      {
        hint: 'Give two dates such as 2025-01-31, the earlier first.',
      },
    )
  }

  /** Default: the latest run. */
  async status(number?: number): Promise<RunView> {
    const run = await this.ask((ref) => ref.ask('run', number))
    const { pipeline, tasks } = await this.#tasks(run.number)
    const views = (pipeline === undefined ? [] : taskOrder(pipeline)).flatMap(([name, spec]): TaskView[] => {
      const task = tasks[name]
      if (task === undefined) return []
      const { status, attempt, node, logs, fault, output, rejected } = task
      const counts = { rows: output?.rows, rejected: rejected?.rows ?? 0, columns: output?.columns ?? [] }
      const durationMs = durationOf({ ...task, endedMs: status === 'running' ? Date.now() : task.endedMs })
      return [
        {
          name,
          kind: kindOf(spec),
          dependencies: dependenciesOf(spec),
          status,
          attempt,
          node,
          logs,
          fault,
          durationMs,
          ...counts,
          ...(status === 'running' && task.waitingFor !== undefined && { waitingFor: task.waitingFor }),
          ...(task.files && { files: task.files }),
        },
      ]
    })
    return {
      project: this.project,
      pipeline: this.name,
      ...run,
      durationMs: durationOf({ ...run, endedMs: run.endedMs ?? Date.now() }),
      tasks: views,
      criticalPath:
        pipeline === undefined ? [] : criticalPath(pipeline, (name) => durationOf(tasks[name] ?? {})),
    }
  }

  async wait(
    number: number | undefined,
    signal: AbortSignal | undefined,
    onStatus?: (run: RunView) => void,
  ): Promise<RunView> {
    for (let delayMs = 20; ; delayMs = Math.min(delayMs * 1.1, 500)) {
      signal?.throwIfAborted()
      const run = await this.status(number)
      onStatus?.(run)
      if (isFinished(run)) return run
      await setTimeout(delayMs)
    }
  }

  /** The output of a task, or its rejected rows. */
  async rows(
    task: string,
    options: { run?: number | undefined; rejected: boolean; limit: number },
  ): Promise<Preview> {
    return inWorkspace({ environment: projectEnvironment(this.#node, this.project) }, async (workspace) => {
      const table = await this.taskTable(workspace, task, options)
      return table ? previewOf(workspace, table, options.limit) : { columns: [], rows: [], hasMore: false }
    })
  }

  /** All rows that are now in the table to which a task of a run has written, or that it has written to a file. */
  async targetTable(
    workspace: Workspace,
    task: string,
    number: number | undefined,
    limit?: number,
  ): Promise<Table | undefined> {
    const run = await this.ask((ref) => ref.ask('run', number))
    const { pipeline } = await this.#tasks(run.number)
    const write = pipeline?.tasks[task]?.write
    if (pipeline === undefined || write === undefined) return undefined
    // A run replaces a file as a whole, and reading the file back would guess its types again.
    if (write['path'] !== undefined && write['table'] === undefined)
      return this.taskTable(workspace, pipeline.tasks[task]?.inputs?.[0] ?? task, {
        run: run.number,
        rejected: false,
      })
    const variables = variablesOf(pipeline, { ...pipeline.params, ...run.params }, run.number, run.logicalMs)
    return readTarget(
      workspace,
      substitute(write, variables) as Endpoint,
      projectEnvironment(this.#node, this.project),
      limit,
    )
  }

  async taskTable(
    workspace: Workspace,
    task: string,
    options: { run?: number | undefined; rejected: boolean },
  ): Promise<Table | undefined> {
    const { number, isExpired, status } = await this.ask((ref) => ref.ask('run', options.run))
    const { tasks, isIncremental } = await this.#tasks(number)
    if (!Object.hasOwn(tasks, task)) {
      throw new Fault('task-unknown', `Run ${number} has no task "${task}"`, {
        hint: `Use one of ${Object.keys(tasks).join(', ')}.`,
      })
    }
    const isKept = options.rejected && isIncremental && status === 'succeeded'
    if (isExpired === true && !isKept) {
      throw new Fault('artifact-missing', `The stored rows of run ${number} have expired`, {
        hint: 'On a server, raise pipelines.artifactRuns. Without one, only the latest rows are kept.',
      })
    }
    const batch = tasks[task]?.[options.rejected ? 'rejected' : 'output']
    return batch && openBatch(await projectEnvironment(this.#node, this.project).store(), batch, workspace)
  }

  /** The results of the newest successful run. A deleted pipeline has none. */
  async lastResults(known?: PipelineInfo): Promise<{ run: RunSummary; results: Result[] } | undefined> {
    const { runs, isDeleted } = known ?? (await this.info(Infinity))
    const run = lastSuccessOf(runs)
    if (run === undefined || isDeleted) return undefined
    const { pipeline, tasks } = await this.#tasks(run.number)
    return { run, results: resultsOf(pipeline, tasks) }
  }

  /** Compares the sinks with the sources, using the parameters of the latest run, which keeps the result. */
  async verify(options: VerifyOptions): Promise<Verification> {
    const { pipeline, runs } = await this.info(1)
    const run = runs[0] ?? (await this.status())
    const requireIdle = async (): Promise<void> => {
      const now = await this.info(Infinity)
      if (now.lastNumber === run.number && now.runs.every(isFinished) && now.partlyLoaded === undefined)
        return
      throw new Fault('run-conflict', 'Cannot verify a pipeline while a run is changing its sinks', {
        hint: 'Pause it, and let its last run succeed.',
      })
    }
    await requireIdle()
    const params = { ...pipeline.params, ...run.params }
    const sinks = await verifyPipeline(pipeline, {
      ...options,
      environment: projectEnvironment(this.#node, this.project),
      params,
      variables: variablesOf(pipeline, params, run.number, run.logicalMs),
      beforeRepair: requireIdle,
    })
    const verification = { run: run.number, atMs: Date.now(), sinks }
    await this.ask((ref) => ref.ask('verified', verification))
    return verification
  }

  /** Drops replication slots and broker sessions. Returns a warning for each that remains. */
  async releaseSources(signal: AbortSignal): Promise<string[]> {
    const { id, pipeline, incremental } = await this.info()
    const environment = projectEnvironment(this.#node, this.project)
    const scope = {
      connections: pipeline.connections,
      variables: variablesOf(pipeline, resolveParams(pipeline), 0, Date.now()),
    }
    const warnings: string[] = []
    for (const name of incremental) {
      const job = { ...scope, task: pipeline.tasks[name] ?? {}, taskId: taskIdOf(id, name) }
      await settleSource(job, undefined, environment, signal).catch((error: unknown) => {
        warnings.push(`Cannot release ${job.taskId}: ${messageOf(error)}`)
      })
    }
    return warnings
  }

  async reset(signal: AbortSignal): Promise<{ name: string; isReset: true; warnings: string[] }> {
    await this.ask((ref) => ref.ask('reset'))
    const warnings = await this.releaseSources(signal)
    const { pipeline, incremental } = await this.info()
    for (const [name, { write }] of Object.entries(pipeline.tasks))
      if (
        write?.['mode'] === 'append' &&
        [...sourcesOf(pipeline, name)].some(([source]) => incremental.includes(source))
      )
        warnings.push(`The task "${name}" appends, so the next run repeats rows unless you empty its target`)
    return { name: this.name, isReset: true, warnings }
  }

  #tasks(number: number) {
    return withRetry(() =>
      this.#node.entity(runActor, `${this.project}.${this.name}.${number}`).ask('status'),
    )
  }
}
